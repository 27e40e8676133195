# shellcheck shell=bash
# Part of ./dev, which sources it: the Pythons for which the module is built and tested.

# install_requirements <environment>: installs the test requirements, unless they are up to date.
install_requirements() {
  local wanted=(tests/system/python/requirements.txt packages/python-library/requirements.txt)
  cat "${wanted[@]}" | cmp -s - "$1/requirements" && return 0
  quietly "$1/bin/python" -m pip install -r "${wanted[0]}" && cat "${wanted[@]}" >"$1/requirements"
}

# Creates build-python from the system Python. Fails without PyPI, or with a Python before 3.11.
need_python() {
  need python3-venv python3-dev
  python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' || return 1
  # Debian's build of the same version is profile-optimized, and faster than one from pyenv.
  local python
  python=/usr/bin/python$(python3 -c 'import sysconfig; print(sysconfig.get_config_var("LDVERSION"))')
  [ -x "$python" ] && "$python" -c 'import ensurepip' 2>/dev/null || python=python3
  [ -x build-python/bin/pip ] || "$python" -m venv build-python || return 1
  install_requirements build-python
}

# Installs conda-forge's newest and free-threaded Pythons, if micromamba is available.
need_newest_pythons() {
  command -v micromamba >/dev/null || return 0
  local each folder
  for each in 3.15:python=3.15 '3.14t:python=3.14=*t'; do
    folder=$PWD/build-python-${each%:*}
    [ -x "$folder/bin/pip" ] || quietly micromamba create -y -p "$folder" -c conda-forge "${each#*:}" pip
    install_requirements "$folder"
  done
}

# with_pythons <preset> [pattern of environments]: adds the Python module to that build.
with_pythons() {
  local folder pythons=
  if need_python; then
    for folder in ${2:-build-python}; do
      [ ! -f "$folder/requirements" ] || pythons+="${pythons:+;}$PWD/$folder/bin/python"
    done
  else
    echo "dev: the Python module is skipped, because it needs Python 3.11 and PyPI packages"
  fi
  quietly cmake --preset "$1" -DEVENTLOG_PYTHON="$pythons"
}
