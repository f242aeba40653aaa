@rem Measures how fast records can be sent, and how long each takes to be acknowledged.
@"%~dp0barnabas.bat" producer-perf-test %*
