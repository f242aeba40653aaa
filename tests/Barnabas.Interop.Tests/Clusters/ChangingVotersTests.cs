using Barnabas.Interop.Tests.Brokers;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>A quorum begins with one process, grows by two more, of which the last joins by itself, and goes on without the first.</summary>
public sealed class ChangingVotersTests : IAsyncLifetime
{
    private static readonly TimeSpan JoinBound = TimeSpan.FromSeconds(30);

    private readonly BrokerProcess[] _nodes = [.. Enumerable.Range(0, 3).Select(static _ => new BrokerProcess(BrokerKind.Barnabas))];

    public async ValueTask InitializeAsync()
    {
        for (int i = 0; i < _nodes.Length; i++)
        {
            _nodes[i].Set("node.id", $"{i + 1}");
            _nodes[i].Set("controller.quorum.voters", "");
            _nodes[i].Set("controller.quorum.bootstrap.servers", string.Join(',', _nodes.Select(static node => $"127.0.0.1:{node.ControllerPort}")));
            await _nodes[i].FormatAsync(i == 0 ? "--standalone" : "--no-initial-controllers");
        }

        _nodes[2].Set("controller.quorum.auto.join.enable", "true");
        await Task.WhenAll(_nodes.Select(static node => node.StartAsync()));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (BrokerProcess node in _nodes)
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public async Task First_controller_is_replaced_and_killed_and_topics_are_still_created()
    {
        await Poll.UntilAsync("node 3 has joined by itself", JoinBound, async () => (await VotersAsync()).Contains("\"id\": 3,", StringComparison.Ordinal));
        Assert.Contains("Added controller 2 ", (await _nodes[1].ToolAsync("metadata-quorum", "--bootstrap-server", _nodes[2].Bootstrap, "add-controller")).Succeeded().Out);
        string directory = (await File.ReadAllLinesAsync(Path.Combine(_nodes[0].DataDirectory, "meta.properties"), TestContext.Current.CancellationToken))
            .Single(static line => line.StartsWith("directory.id=", StringComparison.Ordinal))["directory.id=".Length..];
        (await _nodes[0].ToolAsync(
            "metadata-quorum", "--bootstrap-server", _nodes[1].Bootstrap, "remove-controller", "--controller-id", "1", "--controller-directory-id", directory)).Succeeded();

        await _nodes[0].KillAsync();
        await TopicAdmin.CreateAsync(_nodes[1].Port, "afterwards", 2);

        Assert.Matches("""^CurrentVoters: +\[\{"id": 2, .*\{"id": 3, [^{]*\]$""", await VotersAsync());
    }

    private async Task<string> VotersAsync() => (await _nodes[1].ToolAsync("metadata-quorum", "--bootstrap-server", _nodes[2].Bootstrap, "describe", "--status")).Succeeded().Lines
        .Single(static line => line.StartsWith("CurrentVoters:", StringComparison.Ordinal));
}
