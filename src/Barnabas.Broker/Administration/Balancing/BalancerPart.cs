using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Balancing;

/// <summary>
/// Runs a <see cref="BalancerLoop"/> while <c>barnabas.balancer.mode</c> is on, a topic has to grow, or the journal has work
/// that belongs to no command. Otherwise it has no timer and no connection. Thread-safe.
/// </summary>
internal sealed class BalancerPart(NodeContext node, NodeLinks links, MetadataPart metadata)
    : BackgroundPart(node.NewTasks(node.Logging.CreateLogger<BalancerPart>())), IMetadataPublisher
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly BalancerReport _report = new(node.History, node.Logging.CreateLogger<BalancerPart>());
    private IReadOnlyDictionary<string, string> _settings = new Dictionary<string, string>();
    private bool _hasStarted;

    /// <summary>False once no topic was found to lack replicas, until the brokers or their settings change.</summary>
    private bool _mayGrow = true;
    private volatile bool _isRunning;

    public override IEnumerable<IMetadataPublisher> Subscribers => [this];

    public override Task StartAsync(CancellationToken cancellation)
    {
        node.History.BalancerStatus = () => _isRunning ? _report.Status : [];
        lock (_gate)
        {
            _hasStarted = true;
        }

        StartIfWanted();
        return Task.CompletedTask;
    }

    public override void DeclareMetrics(Instruments instruments) => _report.DeclareMetrics(instruments);

    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.Configurations is not null || change.Delta.Cluster is not null)
        {
            lock (_gate)
            {
                _settings = change.Image.Configurations.Of(ConfigResource.ClusterDefault);
                _mayGrow |= change.Delta.Cluster is not null || change.Delta.Configurations is { ReconfiguresBrokers: true };
            }

            StartIfWanted();
        }
    }

    private bool IsWanted()
    {
        var journal = _settings.Keys.Select(JournalEntry.Parse).OfType<JournalEntry>();
        _mayGrow = _mayGrow && GrowingTopics.Lagging(metadata.Image(), node.Current.Value).Any();
        return node.Current.Value.Get(BalancerConfigs.BalancerMode) != BalancerConfigs.Off
            || _mayGrow
            || (journal.Any(static entry => entry is not RateEntry { Broker.Length: > 0 }) && !journal.OfType<CommandEntry>().Any());
    }

    private void StartIfWanted()
    {
        lock (_gate)
        {
            if (!_hasStarted || _isRunning || Tasks.IsStopping || !IsWanted())
            {
                return;
            }

            _isRunning = true;
        }

        Tasks.StartLoop("the balancer", RunAsync);
    }

    private bool KeepsRunning()
    {
        lock (_gate)
        {
            _isRunning = IsWanted();
            if (!_isRunning)
            {
                _report.StandBy();
            }

            return _isRunning;
        }
    }

    private async Task RunAsync()
    {
        // The caller may be the metadata loop.
        await Tasks.DelayAsync(Tick).ConfigureAwait(false);
        string listener = node.Configuration.InterBrokerListenerName;
        var options = links.To(listener, $"broker-{node.Id}-balancer", node.Logging.CreateLogger<BalancerPart>());
        await using var peers = new PeerLinks(listener, options, Tasks, new Random(node.Options.Seed));
        var loop = new BalancerLoop(node, metadata.Source, new PeerRequests(node.Id, peers, metadata.Image, Tasks), _report);
        while (KeepsRunning())
        {
            await loop.TickAsync().ConfigureAwait(false);
            await Tasks.DelayAsync(Tick).ConfigureAwait(false);
        }
    }
}
