using System.Diagnostics;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;

namespace Barnabas.Interop.Tests.Queues;

/// <summary>
/// A topic of one partition that Java share consumers work on in rounds, and what each group has to get next. A record's value has one letter
/// for each delivery:
/// <c>a</c> to accept, <c>r</c> to release, <c>x</c> to reject. Owned by one test.
/// </summary>
internal sealed class JavaQueue(Process java, AdminClient admin, string bootstrap) : IDisposable
{
    public const string Topic = "jobs";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(120);

    private readonly List<string> _values = [];
    private readonly Dictionary<(string Group, int Offset), int> _counts = [];

    /// <summary>One node can hold the share coordinator's topic, and a new member soon gets its partition.</summary>
    public static (string Key, string Value)[] Settings { get; } =
    [
        ("share.coordinator.state.topic.num.partitions", "1"),
        ("share.coordinator.state.topic.replication.factor", "1"),
        ("share.coordinator.state.topic.min.isr", "1"),
        ("offsets.topic.num.partitions", "1"),
        ("group.share.heartbeat.interval.ms", "200"),
        ("group.share.min.heartbeat.interval.ms", "200"),
        ("group.share.assignment.interval.ms", "0"),
    ];

    /// <summary>The offsets of the records that are rejected.</summary>
    public IEnumerable<int> Rejected => Enumerable.Range(0, _values.Count).Where(offset => _values[offset].EndsWith('x'));

    public static async Task<JavaQueue> StartAsync(string version, AdminClient admin, string bootstrap)
    {
        Process java = await JavaProgram.StartAsync(version, "ShareRounds", [bootstrap, Topic]);
        java.BeginErrorReadLine();
        return new(java, admin, bootstrap);
    }

    /// <summary>Makes a group start at the first record, and gives it further settings.</summary>
    public async Task ConfigureAsync(string group, params ConfigAlteration[] more)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> changes = new()
        {
            [ConfigResource.Group(group)] = [ConfigAlteration.Set("share.auto.offset.reset", "earliest"), .. more],
        };
        (await admin.IncrementalAlterConfigsAsync(changes)).EnsureSuccess();
    }

    public async Task ProduceAsync(params string[] values)
    {
        (await Tool.KcatAsync(bootstrap, $"-P -t {Topic} -p 0 -X linger.ms=100", string.Concat(values.Select(static value => $"{value}\n")))).Succeeded();
        _values.AddRange(values);
    }

    /// <summary>
    /// Lets a new member settle one poll, and checks its delivery counts and the lag that it leaves. Returns its deliveries as "OFFSET:COUNT".
    /// </summary>
    public async Task<string> WorkAsync(string group, string mode = "batch_optimized")
    {
        await java.StandardInput.WriteLineAsync($"{group} {mode}");
        await java.StandardInput.FlushAsync();
        string deliveries = await java.StandardOutput.ReadLineAsync().WaitAsync(Bound) ?? "failed and exited";
        Assert.False(deliveries.StartsWith("failed", StringComparison.Ordinal), $"The Java consumer {deliveries}");
        foreach (string delivery in deliveries.Split(' '))
        {
            int offset = int.Parse(delivery.Split(':')[0], CultureInfo.InvariantCulture);
            Assert.Contains(offset, Unsettled(group));
            Assert.Equal($"{offset}:{_counts[(group, offset)] = _counts.GetValueOrDefault((group, offset)) + 1}", delivery);
        }

        await HasItsLagAsync(group);
        return deliveries;
    }

    public async Task FinishAsync(string group)
    {
        while (Unsettled(group).Any())
        {
            await WorkAsync(group);
        }
    }

    /// <summary>Waits until the coordinators report as many records as the group has not settled.</summary>
    public Task HasItsLagAsync(string group) => Poll.UntilAsync($"{group} has a lag of {Unsettled(group).Count()}", Bound, async () =>
        (await admin.ListShareGroupOffsetsAsync(group)).TryGetValue(new TopicPartition(Topic, 0), out var found)
        && found.IsSuccess && found.Value?.Lag == Unsettled(group).Count(), 200);

    public void Dispose()
    {
        java.Kill();
        java.Dispose();
    }

    private IEnumerable<int> Unsettled(string group) =>
        Enumerable.Range(0, _values.Count).Where(offset => _counts.GetValueOrDefault((group, offset)) < _values[offset].Length);
}
