#!/usr/bin/env bash
# java.sh SOURCE TOOL VERSION REPOSITORY: installs the JUnit package from its file, as a user does, and runs
# the suite of examples/clients, the documentation's examples, and the package's own tests. REPOSITORY is a
# folder for Maven's downloads.
. "$(dirname "$0")/as_user.sh"
install_jar "$4"
package=eventlog-junit-$version
for library in OpenSSL abseil Chicory; do
  grep -q $library <(unzip -p "$package.jar" 'META-INF/LICENSE*') || fail "the license of $library is missing"
done
! { unzip -l "$package.jar" && cat "$package.pom"; } | grep 'com/dylibso\|<artifactId>wasi' ||
  fail "Chicory is not shaded, so it could conflict with a project's own copy"
[ "$(grep -c '<dependency>' "$package.pom")" = "$(grep -c '<scope>provided' "$package.pom")" ] ||
  fail "users would have to download a dependency"
mkdir suite junit4 junit5
cp "$source"/examples/clients/{pom.xml,*.java} "$source"/tests/system/language_packages/*.java suite
cp "$source/examples/clients/Shop.java" junit4
mv suite/Junit4Test.java junit4
sed 's/org.junit.jupiter/junit/; s/junit-jupiter/junit/; s/6\.1\.3/4.13.2/' suite/pom.xml >junit4/pom.xml
cp "$source"/examples/clients/{Shop,OrdersTest}.java junit5
sed 's/6\.1\.3/5.14.5/' suite/pom.xml >junit5/pom.xml
# Maven Central has Confluent's registry client only as part of Apache Flink.
sed -i 's|</dependencies>|<dependency><groupId>org.apache.flink</groupId><version>2.3.0</version>\
  <artifactId>flink-sql-avro-confluent-registry</artifactId></dependency>&|' suite/pom.xml
# Each documentation block is a class, or the body of one.
awk '
  /^```java$/ {
    file = "suite/Page" ++count "Test.java"
    getline
    whole = /^import/
    if (!whole) {
      print "import static org.junit.jupiter.api.Assertions.*;" > file
      print "import eventlog.junit.*; import java.nio.file.*; import java.time.*; import java.util.*;" > file
      print "import org.apache.kafka.clients.consumer.*; import org.apache.kafka.clients.producer.*;" > file
      print "import org.apache.kafka.common.serialization.*;" > file
      print "import org.junit.jupiter.api.*; import org.junit.jupiter.api.extension.*;" > file
      print "@ExtendWith(KafkaExtension.class) class Page" count "Test {" > file
    }
  }
  /^```$/ && file { if (!whole) print "}" > file; file = "" }
  file { print > file }' "$source/docs/guides/java.md"
# Configure an unreachable proxy for all hosts.
mvn -B -f suite test "-DargLine=-Dhttp.proxyHost=127.0.0.1 -Dhttp.proxyPort=1 -Dhttp.nonProxyHosts=" \
  '-Dtest=*Test*,!RegistryTest,!RunningApplicationTest*'
# RunningApplicationTest mostly waits for heartbeats, so its variants run simultaneously.
threads=(-Djunit.jupiter.execution.parallel.config.{strategy=fixed,fixed.parallelism=6})
mvn -B -f suite surefire:test "${threads[@]}" '-Dtest=RegistryTest,RunningApplicationTest*'
mvn -B -f junit4 test
mvn -B -f junit5 test
echo "with WebAssembly:"
offline mvn -B -o -f suite surefire:test "${threads[@]}" "-DargLine=-Dos.arch=riscv64 -Dfile.encoding=windows-1252"
"$source/tests/system/language_packages/maven_central.sh" "$source" "$work/central"
