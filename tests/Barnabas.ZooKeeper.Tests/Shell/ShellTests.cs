using System.Net.Sockets;

namespace Barnabas.ZooKeeper.Tests.Shell;

public sealed class ShellTests : Lab
{
    [Theory]
    [InlineData("ls /", 0, "[zookeeper]")]
    [InlineData("get /none", 1, "Node does not exist: /none")]
    [InlineData("list /", 127, "Command not found list")]
    [InlineData("ls -x /", 1, "Unrecognized option: -x")]
    [InlineData("deleteall /", 1, "Arguments are not valid : /")]
    [InlineData("reconfig -remove 3", 1, "Reconfig is disabled")]
    [InlineData("setAcl / world:anyone:rx", 1, "Unknown perm type: x")]
    public async Task One_command_ends_with_its_exit_code(string command, int exitCode, string last)
    {
        var result = await ShellAsync([(await StartAsync(Configure())).Address, .. command.Split(' ')]);
        Assert.Equal(exitCode, result.ExitCode);
        Assert.EndsWith(last + "\n", exitCode == 0 ? result.Out : result.Error);
    }

    [Fact]
    public async Task Without_a_server_the_shell_says_why()
    {
        string address = Configure().Address;
        var result = await ShellAsync([address, "ls", "/"]);
        Assert.Equal(1, result.ExitCode);
        string refused = new SocketException((int)SocketError.ConnectionRefused).Message;
        Assert.StartsWith($"KeeperErrorCode = ConnectionLoss for /\n{address}: {refused}", result.Error);
    }

    [Fact]
    public async Task Close_ends_the_session_and_connect_begins_another()
    {
        var result = await ShellAsync([(await StartAsync(Configure())).Address], "create -e /e\nprintwatches off\nclose\nls /\nconnect\nls /\nquit\nls /\n");
        Assert.EndsWith("Not connected\n[zookeeper]\n", result.Out);
    }
}
