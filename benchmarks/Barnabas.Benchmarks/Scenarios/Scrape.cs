using Barnabas.Monitoring;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Benchmarks.Scenarios;

/// <summary>One scrape of about 30,000 series, without HTTP. Most of what it allocates is the labels of a series, which are garbage after its line.</summary>
internal sealed class Scrape : IScenario
{
    private KafkaCluster _cluster = null!;
    private MonitoringPages _pages = null!;

    public string Name => "scrape-1000-partitions-500-groups";

    public int Repetitions => 12;

    public bool UsesOtherThreads => true;

    public void SetUp()
    {
        _cluster = Task.Run(static () => BusyBroker.StartAsync(groups: 500)).GetAwaiter().GetResult();
        _pages = new MonitoringPages(NullLogger.Instance);
        _pages.Attach(_cluster.Broker);
    }

    public void Run() => _pages.FindAsync("/metrics").GetAwaiter().GetResult()!.Dispose();

    public void TearDown()
    {
        _pages.Dispose();
        _cluster.DisposeAsync().AsTask().GetAwaiter().GetResult();
    }

    public override string ToString() => Name;
}
