using Barnabas.Differential.Tests.Comparing;
using Barnabas.Differential.Tests.Nodes;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>Plays scenarios to one listener, each in a range of versions.</summary>
/// <param name="apacheVersion">The release of Apache Kafka that is recorded.</param>
public abstract class ScenarioSuite(string apacheVersion = "4.4") : Suite(apacheVersion)
{
    private Peer? _peer;

    /// <summary>The kind of listener that gets the requests.</summary>
    private protected virtual ApiListeners Listener => ApiListeners.Broker;

    private protected abstract Scenario[] Scenarios { get; }

    /// <summary>Scenarios whose answers differ, and why.</summary>
    private protected virtual IReadOnlyDictionary<string, string> Deliberate => AllowedDifferences.Deliberate;

    private protected override IEnumerable<(string File, string Name)> Cases => Scenarios.Select(static scenario => ($"{scenario.Api}", scenario.Name));

    public override async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_peer is not null)
        {
            await _peer.DisposeAsync();
        }

        await base.DisposeAsync();
    }

    /// <summary>Fails if the answers differ and no reason is listed, or if a reason is listed and they do not differ.</summary>
    internal async Task AssertAsRecordedAsync(string name)
    {
        if (Deliberate.TryGetValue(name, out string? reason))
        {
            Assert.True((await CompareAsync(name)).Count > 0, $"There is no difference any more, so take it from the list: {reason}.");
        }
        else
        {
            await AssertSameAsync(name);
        }
    }

    /// <summary>The versions in which the scenarios of an API run, as far as each can.</summary>
    private protected virtual (short Lowest, short Highest) VersionsOf(ApiKey api) => Expected[Listener][api];

    /// <summary>Starts the node, and returns it as scenarios see it.</summary>
    private protected virtual async Task<Peer> StartPeerAsync()
    {
        await Node.StartAsync();
        var peer = new Peer(Listener == ApiListeners.Broker ? Node.Port : Node.ControllerPort, requests: Requests);
        if (Listener == ApiListeners.Broker)
        {
            // Otherwise the first scenario that asks for a producer id would be told to try again.
            await peer.NewProducerIdAsync();
        }

        return peer;
    }

    private protected sealed override async Task StartNodeAsync()
    {
        _peer = await StartPeerAsync();
        Actual[Listener] = await Offers.AskAsync(_peer);
    }

    private protected sealed override async Task<Answers> PlayAsync(string name)
    {
        Scenario scenario = Scenarios.Single(one => one.Name == name);
        Assert.True(Actual[Listener].ContainsKey(scenario.Api), $"{scenario.Api} is not offered.");
        var (lowest, highest) = VersionsOf(scenario.Api);
        var answers = new Answers();
        _peer!.Patience = Node.IsApache ? scenario.Silence : null;
        for (short version = Math.Max(lowest, scenario.Lowest); version <= Math.Min(highest, scenario.Highest); version++)
        {
            await _peer.BeginAsync($"{Scenario.Plain(name)}-v{version}");
            await scenario.Run(_peer, version);
            answers[new(version)] = _peer.Transcript.Lines;
        }

        return answers;
    }
}
