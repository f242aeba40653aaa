@rem Measures how fast a share group can read and accept records.
@"%~dp0barnabas.bat" share-consumer-perf-test %*
