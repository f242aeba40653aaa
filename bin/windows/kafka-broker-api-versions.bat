@rem Shows the API versions that brokers support.
@"%~dp0barnabas.bat" broker-api-versions %*
