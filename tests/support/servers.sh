# shellcheck shell=bash
# Sourced by ./dev. Installs test servers that are not usable as Debian packages.

# Installs into the user's cache. Debian has no package, but Maven Central has a small test build.
setup_elasticsearch() {
  local cache=$HOME/.cache/eventlog name=elasticsearch-8.19.21 scratch
  [ ! -d "$cache/$name" ] && command -v mvn >/dev/null || return 0
  echo "dev: downloading $name"
  mkdir -p "$cache"
  scratch=$(mktemp -d "$cache/new.XXXXXX")
  quietly mvn -q dependency:copy -Dmdep.useBaseVersion=true -DoutputDirectory="$scratch" \
    -Dartifact=org.elasticsearch.distribution.integ-test-zip:elasticsearch:8.19.21:zip
  quietly unzip -q "$scratch/$name.zip" -d "$scratch"
  mv "$scratch/$name" "$cache"
  rm -r "$scratch"
}

# Installs into the user's cache, because Debian has no package.
setup_kafka() {
  local cache=$HOME/.cache/eventlog name=kafka-4.4.0 scratch
  [ ! -d "$cache/$name" ] && command -v mvn >/dev/null || return 0
  echo "dev: downloading $name"
  mkdir -p "$cache"
  scratch=$(mktemp -d "$cache/new.XXXXXX")
  quietly mvn -q -f tests/components/kafka/apache_kafka.xml dependency:copy-dependencies \
    -DoutputDirectory="$scratch/$name/libs"
  mv "$scratch/$name" "$cache"
  rm -r "$scratch"
}

# Unpacks into the user's cache, because installing the package would start a broker at each boot.
setup_mosquitto() {
  local cache=$HOME/.cache/eventlog name=mosquitto scratch
  [ ! -d "$cache/$name" ] && command -v apt-get >/dev/null || return 0
  need mosquitto-clients libdlt2 libwrap0
  mkdir -p "$cache"
  scratch=$(mktemp -d "$cache/new.XXXXXX")
  (cd "$scratch" && quietly apt-get download $name)
  dpkg -x "$scratch"/$name*.deb "$scratch/$name"
  mv "$scratch/$name" "$cache"
  rm -r "$scratch"
}

# Installs an S3 store from conda-forge into the user's cache, because Debian has no package.
setup_seaweedfs() {
  local folder=$HOME/.cache/eventlog/seaweedfs-4.18
  [ ! -x "$folder/bin/weed" ] && command -v micromamba >/dev/null || return 0
  echo "dev: downloading SeaweedFS"
  quietly micromamba create -y -p "$folder" -c conda-forge seaweedfs=4.18
}

# Installs both supported series of MySQL from conda-forge, because Debian has only MariaDB.
setup_mysql() {
  local version folder
  for version in 8.4 9; do
    folder=$HOME/.cache/eventlog/mysql-$version
    [ ! -x "$folder/bin/mysqld" ] && command -v micromamba >/dev/null || continue
    echo "dev: downloading MySQL $version"
    quietly micromamba create -y -p "$folder" -c conda-forge {mysql-server,mysql-client}=$version
  done
}

setup_elasticsearch
setup_kafka
setup_mosquitto
setup_mysql
setup_seaweedfs
