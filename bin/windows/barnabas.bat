@echo off
rem The executable. In a clone it is built first if there is none for this commit; after changes of your own, delete artifacts\server.
setlocal
for %%I in ("%~dp0..\..") do set "root=%%~fI"
set "BARNABAS_HOME=%root%"
set "built=%root%\libs"
if not exist "%root%\src" goto run
set "built=%root%\artifacts\server"
rem A running server locks its files, so a stop must not wait for a new build.
if "%~2"=="stop" if exist "%built%\barnabas.exe" goto run
call :build
if errorlevel 1 exit /b 1

:run
"%built%\barnabas.exe" %*
exit /b %errorlevel%

:build
set "commit=unknown"
for /f %%I in ('git -C "%root%" rev-parse HEAD 2^>nul') do set "commit=%%I"
set "stamp="
if exist "%built%.commit" set /p stamp=<"%built%.commit"
if exist "%built%\barnabas.exe" if "%stamp%"=="%commit%" exit /b 0
echo Building the broker and the tools (only when the sources changed)... 1>&2
dotnet publish "%root%\src\Barnabas.Cli" --configuration Release --use-current-runtime --self-contained false --nologo --verbosity minimal --output "%built%" -p:ArtifactsPath="%root%\artifacts\server-build" -p:GenerateDocumentationFile=false -p:EnableNETAnalyzers=false -p:EnforceCodeStyleInBuild=false -p:PublishReadyToRun=true 1>&2 || exit /b 1
>"%built%.commit" echo %commit%
exit /b 0
