using Barnabas.ZooKeeper.Tests;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Differential;

/// <summary>As many clients as one address may have, on a heap of 256 MiB. No request is retried.</summary>
public sealed class HonestLoadTests : ProcessLab
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_server_carries_the_largest_znodes_and_many_watches(bool isApache)
    {
        const int Bytes = 1_000_000;
        Storm.Require(when: isApache);
        ServerFiles server = Configure();
        string[] ours = [$"DOTNET_GCHeapHardLimit={256 << 20:x}", Executable, "zookeeper", "start", server.Configuration];
        _ = isApache ? SpawnApache(server) : Own(new ChildProcess("env", ours));
        await (await ConnectAsync(server.Address)).DoAsync(Operation.Create("/large"));
        TestSession[] sessions = await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => ConnectAsync(server.Address)));

        await SendAsync(1, static _ => Operation.SetData("/large", new byte[Bytes]), static reply => reply.IsOk);
        await SendAsync(2, static _ => Operation.GetData("/large"), static reply => reply.Data?.Length == Bytes);
        await SendAsync(
            Storm.IsOn ? 5000 : 500,
            static i => Operation.Exists($"/brokers/topics/topic-{i}", watch: true),
            static reply => reply.Error == KeeperError.NoNode);

        Task SendAsync(int each, Func<int, Operation> operation, Func<Reply, bool> isRight) => Task.WhenAll(sessions.Select(async session =>
        {
            Reply[] replies = await Task.WhenAll(Enumerable.Range(0, each).Select(i => session.Client.SendAsync(operation(i))));
            Assert.Empty(replies.Where(reply => !isRight(reply)).Select(static reply => reply.Error));
        })).WaitAsync(Patience);
    }
}
