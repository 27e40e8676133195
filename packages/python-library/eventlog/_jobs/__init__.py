"""Jobs and tasks, as the log stores them."""
