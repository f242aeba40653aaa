using System.Diagnostics;
using Barnabas.Protocol.Messages;

namespace Barnabas.LoadGenerator.Load;

/// <summary>Connections that each commit one offset after the other, for a group of their own that has no members. One run.</summary>
internal sealed class CommitLoad(Server server, LoadScenario scenario, string topic)
{
    private const int SmallBuffer = 4096;
    private const short FindCoordinatorVersion = 2;
    private const short CommitVersion = 8;

    public async Task<LoadMeasure> RunAsync(TimeSpan time, CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource(time);
        long began = Stopwatch.GetTimestamp();
        var loops = Enumerable.Range(0, scenario.Connections).Select(i => LoopAsync($"load-commits-{i}", over.Token, cancellation));
        var recorders = await Task.WhenAll(loops);
        return new LoadMeasure(recorders.Sum(static recorder => recorder.Ticks.Count), 0, Stopwatch.GetElapsedTime(began), recorders);
    }

    private async Task<LatencyRecorder> LoopAsync(string group, CancellationToken over, CancellationToken cancellation)
    {
        var recorder = new LatencyRecorder();
        using var connection = new LoadConnection(SmallBuffer);
        await connection.ConnectAsync(await FindCoordinatorAsync(group, cancellation), cancellation);
        var partition = new OffsetCommitRequest.OffsetCommitRequestPartition();
        var request = new OffsetCommitRequest { GroupId = group, Topics = [new() { Name = topic, Partitions = [partition] }] };
        while (!over.IsCancellationRequested)
        {
            long began = Stopwatch.GetTimestamp();
            partition.CommittedOffset++;
            await connection.AskUntilAsync(request, CommitVersion, static response => response.Topics[0].Partitions[0].ErrorCode, cancellation);
            recorder.Record(began);
        }

        return recorder;
    }

    private async Task<Server> FindCoordinatorAsync(string group, CancellationToken cancellation)
    {
        using var connection = new LoadConnection(SmallBuffer);
        await connection.ConnectAsync(server, cancellation);
        var request = new FindCoordinatorRequest { Key = group };
        var found = await connection.AskUntilAsync(request, FindCoordinatorVersion, static found => found.ErrorCode, cancellation);
        return server with { Host = found.Host, Port = found.Port };
    }
}
