using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// Moves the records. Each broker of the source has a lane: a task that fetches all partitions that the broker leads, while it
/// appends what it fetched before. Owned by the mirror's loop.
/// </summary>
internal sealed class Lanes(MirrorSession session, IMirrorSource source, Func<IReadOnlyList<PartitionCopy>> copies, ReadThrottle throttle)
    : IAsyncDisposable
{
    private const int MaxBufferedBytes = 64 << 20;
    private const int MaxFetchBytes = 8 << 20;

    /// <summary>A lane holds a response, the batches from the one before, and their request.</summary>
    private const int BuffersPerLane = 3;

    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(session.Stop);
    private readonly Dictionary<int, Task> _lanes = [];
    private volatile int _fetchBytes;
    private long _bytes;

    /// <summary>How much has been appended.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Starts the lane of a broker, unless it is running.</summary>
    public void Open(int broker)
    {
        if (!_lanes.ContainsKey(broker))
        {
            long share = Math.Min(MaxFetchBytes, MaxBufferedBytes / BuffersPerLane / (_lanes.Count + 1));
            _fetchBytes = throttle.LimitFetch(share);
            _lanes[broker] = RunAsync(broker);
        }
    }

    /// <summary>Throws the exception of a lane that has failed unexpectedly.</summary>
    public Task ThrowIfFailedAsync() => _lanes.Values.FirstOrDefault(static lane => lane.IsFaulted) ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        Cancel();
        await Task.WhenAll(_lanes.Values).ConfigureAwait(false);
        _stop.Dispose();
    }

    private void Cancel() => _stop.Cancel();

    private async Task RunAsync(int broker)
    {
        Task appending = Task.CompletedTask;
        try
        {
            for (long turn = 1; ; turn++)
            {
                await throttle.WaitAsync(_stop.Token).ConfigureAwait(false);

                // The broker fills its response from the front, so the partitions that have just been served go last.
                Cursor[] cursors =
                [
                    .. copies().Select(static copy => copy.Cursor).OfType<Cursor>()
                        .Where(cursor => cursor.Leader.Broker == broker).OrderBy(static cursor => cursor.LastTurn),
                ];
                if (cursors.Length == 0)
                {
                    await session.Clock.DelayAsync(session.Timing.TickMs, _stop.Token).ConfigureAwait(false);
                    continue;
                }

                Moment asked = session.Clock.Now;
                List<CopyStep> steps;
                using (FetchReply? reply = await FetchAsync(broker, cursors).ConfigureAwait(false))
                {
                    await appending.ConfigureAwait(false);
                    steps = reply is null ? [] : Take(cursors, reply, asked, turn);
                }

                appending = AppendAsync(steps);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            await appending.ConfigureAwait(false);
        }
    }

    private async Task<FetchReply?> FetchAsync(int broker, Cursor[] cursors)
    {
        var wanted = Array.ConvertAll(cursors, static cursor =>
            new FetchFrom(cursor.Copy.Partition, cursor.Copy.Plan.Source!.Id, cursor.Leader.Epoch, cursor.Offset));
        try
        {
            return await source.FetchAsync(new FetchCall(broker, wanted, _fetchBytes) { Follows = true }, _stop.Token).ConfigureAwait(false);
        }
        catch (KafkaException e)
        {
            Array.ForEach(cursors, cursor => cursor.Copy.Drop(cursor, e.Message));
            return null;
        }
    }

    private List<CopyStep> Take(Cursor[] cursors, FetchReply reply, Moment asked, long turn)
    {
        Moment now = session.Clock.Now;
        List<CopyStep> steps = [];
        long bytes = 0;
        foreach (Cursor cursor in cursors)
        {
            PartitionCopy copy = cursor.Copy;
            var data = reply.Partitions.GetValueOrDefault(copy.Partition);
            if (reply.Connection != cursor.Connection || data?.ErrorCode is ErrorCode.OffsetOutOfRange or ErrorCode.FencedLeaderEpoch)
            {
                copy.Drop(cursor, trouble: null);
            }
            else if (data is { ErrorCode: not ErrorCode.None })
            {
                copy.Drop(cursor, source.ReadError(copy.Partition.Topic, data.ErrorCode).Message);
            }
            else if (data is not null)
            {
                long offset = cursor.Offset;
                if (copy.OnFetched(cursor, data, asked, now) is { } step)
                {
                    steps.Add(step);
                }

                cursor.LastTurn = cursor.Offset > offset ? turn : cursor.LastTurn;
                bytes += data.Records.Length;
            }
        }

        throttle.Count(bytes, asked);
        return steps;
    }

    private async Task AppendAsync(List<CopyStep> steps)
    {
        try
        {
            CopyResult[] results = steps.Count == 0
                ? []
                : await session.Destination.AppendAsync(steps.ConvertAll(static step => step.Cursor.Copy.Append(step.Batches)), _stop.Token)
                    .ConfigureAwait(false);
            foreach (var (step, result) in steps.Zip(results))
            {
                PartitionCopy copy = step.Cursor.Copy;
                if (result.Error == ErrorCode.None && result.LogEnd == step.Batches.End)
                {
                    Interlocked.Add(ref _bytes, step.Batches.Size);
                    copy.OnAppended(step);
                }
                else
                {
                    // Another run was faster, or the topic has ended.
                    bool isRoutine = result.Error is ErrorCode.None or ErrorCode.OffsetOutOfRange or ErrorCode.PolicyViolation;
                    copy.Drop(step.Cursor, isRoutine ? null : session.Destination.WriteError(copy.Partition.Topic, result).Message);
                }
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The next run asks where the copy ends.
        }
        finally
        {
            steps.ForEach(static step => step.Batches.Dispose());
        }
    }
}
