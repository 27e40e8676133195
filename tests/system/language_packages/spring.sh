#!/usr/bin/env bash
# spring.sh SOURCE TOOL VERSION REPOSITORY: runs the suite of examples/spring_boot with Spring Boot 4 and 3.5, whose
# Spring Kafka is 3.3. REPOSITORY is a folder for Maven's downloads.
. "$(dirname "$0")/as_user.sh"
install_jar "$4"

cp -r "$source/examples/spring_boot" current
cp -r current older
sed -i -e 's|<version>4\.2\.1<|<version>3.5.16<|; s|<artifactId>testcontainers-|<artifactId>|' \
  -e 's|spring-boot-starter-kafka</artifactId>|spring-boot-starter</artifactId></dependency><dependency>\
      <groupId>org.springframework.kafka</groupId><artifactId>spring-kafka</artifactId>|' older/pom.xml
mvn -B -f current test
mvn -B -f older test
echo "with WebAssembly:"
offline mvn -B -o -f current surefire:test -DargLine=-Dos.arch=riscv64
