using System.Net;
using System.Net.Sockets;
using Barnabas.Tools.EndToEnd.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Server;

/// <summary>A container without an init process, where the broker is process 1.</summary>
public sealed class ProcessOneTests
{
    public ProcessOneTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "The image is for Linux.");

    [Fact]
    public async Task Unhandled_exception_is_printed_and_ends_the_process_as_an_abort_does()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && Tool.OnPath("unshare"), "A PID namespace needs root and unshare.");

        await using var tool = RealTool.StartCommand("env",
        [
            $"DOTNET_STARTUP_HOOKS={typeof(StartupHook).Assembly.Location}", $"{StartupHook.Crash}=1", "DOTNET_EnableDiagnostics=0",
            "DOTNET_DbgEnableMiniDump=0", "unshare", "--pid", "--fork", "--kill-child", RealTool.OfThisBuild, "--help",
        ]);
        var ended = await tool.EndAsync();

        Assert.Equal(134, ended.ExitCode);
        Assert.Contains("Unhandled exception. System.ObjectDisposedException", ended.Error);
    }

    [Fact]
    public async Task Netcat_leaves_no_child_behind_if_the_server_keeps_the_connection_open()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        string script = Path.Combine(Repository.Root, "packaging", "container-nc.sh");
        string port = $"{((IPEndPoint)server.LocalEndpoint).Port}";

        await using var netcat = RealTool.StartCommand(
            "bash", ["-c", "trap 'echo children: $(jobs -p)' EXIT; . \"$0\" \"$@\" </dev/null", script, "127.0.0.1", port]);

        Assert.Equal(["children:"], (await netcat.EndAsync()).Succeeded().Lines);
    }
}
