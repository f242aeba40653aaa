using Barnabas.ZooKeeper.Tests;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Ensemble;

/// <summary>The real fsync of a server process fails.</summary>
public sealed class FailedSyncTests : ProcessLab
{
    [Theory]
    [InlineData(SyncFault.IoError)]
    [InlineData(SyncFault.NoSpace)]
    public async Task Write_whose_sync_has_failed_is_not_acknowledged_and_stops_the_server(int error)
    {
        ServerFiles files = Configure();
        ChildProcess server = await SyncFault.RunAsync(() => Spawn(files));
        TestSession session = await ConnectAsync(files.Address);
        await session.DoAsync(Operation.Create("/synced"));
        using var fault = SyncFault.Fail(
            path => path.StartsWith(files.Directory, StringComparison.Ordinal) && path.EndsWith(".log", StringComparison.Ordinal), error);

        Reply reply = await session.Client.SendAsync(Operation.Create("/lost"));

        Assert.False(reply.IsOk);
        (int exitCode, string output, string errors) = await server.ResultAsync();
        Assert.NotEqual(0, exitCode);
        Assert.Contains("could not be synced", output + errors);
    }
}
