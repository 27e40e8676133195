# shellcheck shell=bash
# Part of ./dev, which sources it: the Pythons for which the module is built and tested.

# install_requirements <environment>: installs the test requirements, unless they are up to date.
install_requirements() {
  local wanted=(tests/system/python/requirements.txt packages/python-library/requirements.txt)
  cat "${wanted[@]}" | cmp -s - "$1/requirements" && return 0
  quietly "$1/bin/python" -m pip install -r "${wanted[0]}" && cat "${wanted[@]}" >"$1/requirements"
}

# Creates build-python from the default Python. Fails without PyPI, or with a Python before 3.14.
need_python() {
  python3 -c 'import sys; sys.exit(sys.version_info < (3, 14))' 2>/dev/null || return 1
  [ -x build-python/bin/pip ] || python3 -m venv build-python || return 1
  install_requirements build-python
}

# Installs conda-forge's free-threaded Python, if micromamba is available.
need_free_threaded_python() {
  command -v micromamba >/dev/null || return 0
  local folder=$PWD/build-python-3.14t
  [ -x "$folder/bin/pip" ] || quietly micromamba create -y -p "$folder" -c conda-forge 'python=3.14=*t' pip
  install_requirements "$folder"
}

# with_pythons <preset> [pattern of environments]: adds the Python module to that build.
with_pythons() {
  local folder pythons=
  if need_python; then
    for folder in ${2:-build-python}; do
      [ ! -f "$folder/requirements" ] || pythons+="${pythons:+;}$PWD/$folder/bin/python"
    done
  else
    echo "dev: the Python module is skipped, because it needs Python 3.14 or later, and PyPI packages"
  fi
  quietly cmake --preset "$1" -DEVENTLOG_PYTHON="$pythons"
}
