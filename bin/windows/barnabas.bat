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
rem An archive has its own runtime, or is native.
if exist "%built%\barnabas.dll" if not exist "%built%\System.Private.CoreLib.dll" call :find_runtime
"%built%\barnabas.exe" %*
exit /b %errorlevel%

:build
set "commit=unknown"
for /f %%I in ('git -C "%root%" rev-parse HEAD 2^>nul') do set "commit=%%I"
set "stamp="
if exist "%built%.commit" set /p stamp=<"%built%.commit"
if exist "%built%\barnabas.exe" if "%stamp%"=="%commit%" exit /b 0
call dotnet --version >nul 2>nul
if errorlevel 1 echo The .NET SDK 11 or later is needed to build the broker: https://dotnet.microsoft.com/download 1>&2 & exit /b 1
echo Building the broker and the tools (only when the sources changed)... 1>&2
call :publish true
if not errorlevel 1 goto published
echo The build ahead of time (ReadyToRun) failed; building without it: the start will be slower. 1>&2
call :publish false
if errorlevel 1 exit /b 1
:published
>"%built%.commit" echo %commit%
exit /b 0

rem PublishDir is relative to the project, because the SDK cannot publish to a path with an apostrophe.
:publish
call dotnet publish "%root%\src\Barnabas.Cli" --configuration Release --use-current-runtime --self-contained false --nologo --verbosity minimal -p:IsServerBuild=true -p:PublishDir=../../artifacts/server/ -p:GenerateDocumentationFile=false -p:EnableNETAnalyzers=false -p:EnforceCodeStyleInBuild=false -p:NuGetAudit=false -p:PublishReadyToRun=%1 1>&2
exit /b %errorlevel%

rem The executable finds .NET only in the system's default place, or through DOTNET_ROOT. Scoop and dotnet-install.ps1 put it elsewhere.
:find_runtime
for /l %%V in (11,1,30) do if exist "%DOTNET_ROOT%\shared\Microsoft.NETCore.App\%%V.*" exit /b 0
for /f "tokens=2 delims=[]" %%I in ('dotnet --list-runtimes 2^>nul') do if exist "%%I\..\..\host\fxr" set "DOTNET_ROOT=%%I\..\.."
exit /b 0
