using System.Diagnostics;
using Barnabas.Protocol.Messages;

namespace Barnabas.LoadGenerator.Load;

/// <summary>
/// Share groups on a topic of one partition, which gets batches at a fixed rate or has a backlog. The members join once, and
/// fetch until they leave. A run counts accepted records instead of requests. Owned by the runner.
/// </summary>
internal sealed class QueueLoad(Server server, LoadScenario scenario, string topic) : IDisposable
{
    private const short FindCoordinatorVersion = 2;
    private const short AlterConfigsVersion = 1;
    private const sbyte GroupResource = 32;

    /// <summary>Kafka's default <c>group.share.heartbeat.interval.ms</c>.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>How long members may take to get their partition, and to settle the records after the last one was sent.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);

    private readonly LoadConnection _coordinator = new();
    private readonly List<QueueMember> _members = [];
    private readonly CancellationTokenSource _leaving = new();
    private Task _heartbeats = Task.CompletedTask;
    private Task[] _loops = [];

    private long Settled => _members.Sum(static member => member.Settled);

    public Task FillAsync(CancellationToken cancellation) => scenario.Backlog == 0
        ? Task.CompletedTask
        : new ProduceLoad(server, scenario with { InFlight = 5 }, topic).RunAsync(scenario.Backlog / scenario.Records, cancellation);

    public async Task JoinAsync(CancellationToken cancellation)
    {
        // Share groups never expire, so every round uses the same ones.
        string[] groups = [.. Enumerable.Range(0, scenario.Groups).Select(i => $"load-{scenario.Name}-{i}")];
        await _coordinator.ConnectAsync(server, cancellation);
        await _coordinator.AskUntilAsync(StartAtEarliest(groups), AlterConfigsVersion, static altered => altered.Responses[0].ErrorCode, cancellation);
        await _coordinator.AskUntilAsync(new FindCoordinatorRequest { Key = groups[0] }, FindCoordinatorVersion, static found => found.ErrorCode, cancellation);
        for (int i = 0; i < scenario.Connections; i++)
        {
            _members.Add(new(scenario, groups[i % groups.Length], $"{topic}-{i}"));
            await _members[i].ConnectAsync(server, cancellation);
        }

        await UntilAsync("Not all members got the partition.", async () =>
        {
            foreach (var member in _members)
            {
                await member.BeatAsync(_coordinator, topic, cancellation);
            }

            return _members.TrueForAll(static member => member.TopicId != Guid.Empty);
        }, cancellation);
        _heartbeats = BeatAsync(cancellation);
    }

    /// <summary>Ends when all records of the backlog are accepted, apart from those that always fail.</summary>
    public async Task<LoadMeasure> WorkOffAsync(CancellationToken cancellation)
    {
        long records = scenario.Backlog - (scenario.FailsEvery > 0 ? scenario.Backlog / scenario.FailsEvery : 0);
        long began = Stopwatch.GetTimestamp();
        StartConsuming();
        for (long seen = 0; seen < records; seen = Settled)
        {
            await UntilAsync($"Only {seen} of {records} records were settled.", async () =>
            {
                await Task.WhenAll(_loops.Where(static loop => loop.IsFaulted));
                return Settled > seen;
            }, cancellation);
            await Task.Delay(LoadCalls.RetryDelay, cancellation);
        }

        // Failing records still arrive, so the members must stop before their recorders are read.
        await _leaving.CancelAsync();
        await Task.WhenAll(_loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var elapsed = Stopwatch.GetElapsedTime(began, _members.Max(static member => member.LastSettled));
        return new LoadMeasure(records, 0, elapsed, [.. _members.Select(static member => member.Recorder)]);
    }

    public async Task<LoadMeasure> RunAsync(TimeSpan time, CancellationToken cancellation)
    {
        StartConsuming();
        _members.ForEach(static member => member.Recorder = new(expected: 256));
        using var producers = new PacedProducers(scenario, connections: 1);
        using var arrived = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await producers.ConnectAsync(server, cancellation);
        (long before, long began) = (Settled, Stopwatch.GetTimestamp());
        Task[] responses = producers.CheckResponses(arrived.Token);
        await producers.SendAsync(server, topic, time, cancellation);
        long records = producers.Batches * scenario.Records * scenario.Groups;
        await UntilAsync($"Not all of {records} records were settled.", async () =>
        {
            await Task.WhenAll(_loops.Concat(responses).Where(static loop => loop.IsFaulted));
            return Settled - before >= records;
        }, cancellation);
        await arrived.CancelAsync();
        await Task.WhenAll(responses);
        return new LoadMeasure(records, 0, Stopwatch.GetElapsedTime(began), [.. _members.Select(static member => member.Recorder)]);
    }

    public async Task LeaveAsync(CancellationToken cancellation)
    {
        await _leaving.CancelAsync();
        await _heartbeats;
        foreach (var member in _members)
        {
            member.Dispose();
            await member.LeaveAsync(_coordinator, cancellation);
        }
    }

    public void Dispose()
    {
        _members.ForEach(static member => member.Dispose());
        _coordinator.Dispose();
        _leaving.Dispose();
    }

    private static IncrementalAlterConfigsRequest StartAtEarliest(string[] groups) => new()
    {
        Resources = [.. groups.Select(static group => new IncrementalAlterConfigsRequest.AlterConfigsResource
        {
            ResourceType = GroupResource,
            ResourceName = group,
            Configs = [new() { Name = "share.auto.offset.reset", Value = "earliest" }],
        })],
    };

    private static async Task UntilAsync(string failure, Func<Task<bool>> condition, CancellationToken cancellation)
    {
        for (long began = Stopwatch.GetTimestamp(); !await condition(); await Task.Delay(LoadCalls.RetryDelay, cancellation))
        {
            if (Stopwatch.GetElapsedTime(began) > Bound)
            {
                throw new TimeoutException(failure);
            }
        }
    }

    private void StartConsuming()
    {
        if (_loops.Length == 0)
        {
            _loops = [_heartbeats, .. _members.Select(member => member.ConsumeAsync(_leaving.Token))];
        }
    }

    /// <summary>Sends the heartbeats of all members over one connection, spread over the interval.</summary>
    private async Task BeatAsync(CancellationToken cancellation)
    {
        long began = Stopwatch.GetTimestamp();
        for (int nth = 0; !_leaving.IsCancellationRequested;)
        {
            if (Stopwatch.GetElapsedTime(began) < Interval * nth / _members.Count)
            {
                await Task.Delay(LoadCalls.RetryDelay, cancellation);
            }
            else
            {
                await _members[nth++ % _members.Count].BeatAsync(_coordinator, topic, cancellation);
            }
        }
    }
}
