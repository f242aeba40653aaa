using Barnabas.Broker.Background;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Backups;

/// <summary>Brings the copies of a broker's logs up to their marks, as far as its time allows. Used once.</summary>
internal sealed class LogCopier(RoundSetup setup, PackWriter packs, TimeSpan limit, DiskThreads disk, NodeTasks tasks)
{
    private const int PageBytes = 512 * 1024;
    private const string Renewing = "it is being saved anew";

    private readonly long _began = tasks.Time.GetTimestamp();

    /// <summary>The logs for which the time has run out.</summary>
    public HashSet<PartitionLog> Unfinished { get; } = [];

    public async Task<List<LogOutcome>> RunAsync(IEnumerable<MarkedLog> logs, IReadOnlyList<SavedLog> before)
    {
        var saved = before.ToDictionary(static log => log.Key);

        // The cluster's state lies together, because a restore reads it separately. A long backlog must not hold up the rest.
        var work = from log in logs
                   where log.IsReliable
                   let last = saved.GetValueOrDefault((log.Id.TopicId, log.Id.Partition))
                       ?? new SavedLog(log.Id.TopicId, log.Id.Partition, log.NewCopy(setup))
                   orderby !SavedTopics.HasState(log.Topic), log.End - last.Copy.End
                   select (log, last);
        List<(MarkedLog Log, LogOutcome Outcome)> continued = [];
        foreach (var (log, last) in work)
        {
            var (copy, shortfall) = await ExtendAsync(log, last.Copy, limit).ConfigureAwait(false);
            continued.Add((log, new LogOutcome(last with { Copy = copy }) { Shortfall = shortfall }));
        }

        List<LogOutcome> outcomes = [];
        foreach (var (log, outcome) in continued)
        {
            SavedLog now = outcome.Log;
            bool isDue = outcome.Shortfall == Renewing || now.Draft is not null || log.IsBloated(now.Copy);
            outcomes.Add(isDue && now.Copy.Generation < setup.Round ? await RenewAsync(log, outcome).ConfigureAwait(false) : outcome);
        }

        return outcomes;
    }

    /// <summary>Returns the offset after the batches, and whether they have every record from the given offset on.</summary>
    private static (long End, bool IsDense) Scan(ReadOnlySpan<byte> batches, long offset)
    {
        bool isDense = true;
        for (; BatchFrame.TryParse(batches, out BatchFrame frame); batches = batches[(int)frame.Size..])
        {
            isDense &= !frame.IsLegacy && frame.BaseOffset <= offset
                && new RecordBatchHeader(batches).RecordCount > frame.LastOffset - frame.BaseOffset;
            offset = frame.LastOffset + 1;
        }

        return (offset, isDense);
    }

    /// <summary>If the old copy is still of use, the new one gets only spare time.</summary>
    private async Task<LogOutcome> RenewAsync(MarkedLog log, LogOutcome outcome)
    {
        SavedLog saved = outcome.Log;
        TimeSpan time = outcome.Shortfall is null ? limit / 2 : limit;
        var (draft, shortfall) = await ExtendAsync(log, saved.Draft ?? log.NewCopy(setup), time).ConfigureAwait(false);
        if (shortfall is null)
        {
            return outcome with { Log = saved with { Copy = draft, Draft = null }, Shortfall = null, HasLost = log.HasLost(saved.Copy) };
        }

        return outcome with { Log = saved with { Draft = shortfall == Renewing ? null : draft } };
    }

    private async Task<(LogCopy Copy, string? Shortfall)> ExtendAsync(MarkedLog log, LogCopy copy, TimeSpan time)
    {
        if (!log.CanContinue(copy))
        {
            return (copy, Renewing);
        }

        while (true)
        {
            LogCopy trimmed = log.Trim(copy);
            if (!log.IsReliable || trimmed.End > log.End)
            {
                return (copy, "its leader is changing");
            }

            copy = trimmed;
            if (copy.End == log.End)
            {
                break;
            }

            if (tasks.Time.GetElapsedTime(_began) >= time)
            {
                Unfinished.Add(log.Log);
                return (copy, "its upload is catching up");
            }

            var (longer, shortfall) = await AddPageAsync(log, copy).ConfigureAwait(false);
            if (shortfall is not null)
            {
                return (copy, shortfall);
            }

            if (longer.End == copy.End)
            {
                // The last offsets have no records.
                break;
            }

            copy = longer;
        }

        return (copy with { Round = setup.Round, AsOfMs = setup.TakenAtMs }, null);
    }

    private async Task<(LogCopy Copy, string? Shortfall)> AddPageAsync(MarkedLog log, LogCopy copy)
    {
        var reading = disk.Run(() => log.Log.Hold.Read(copy.End, PageBytes, log.End));
        var (error, memory, length) = await tasks.UntilStopping(reading).ConfigureAwait(false);
        using (memory)
        {
            ReadOnlyMemory<byte> batches = memory is null ? default : memory.Memory[..length];
            FetchedBatches.Check(batches.Span, out int intact);
            var (end, isDense) = Scan(batches.Span[..intact], copy.End);
            int epoch = log.EpochBefore(end);
            if (error != ErrorCode.None || !log.IsReliable)
            {
                return (copy, $"offset {copy.End} cannot be read now ({error})");
            }

            if (memory is null)
            {
                return (copy, null);
            }

            if (end <= copy.End || end > log.End)
            {
                return (copy, $"its leader's batch at offset {copy.End} is damaged");
            }

            if (!isDense && log.MayHaveExpired(copy, setup.TakenAtMs))
            {
                return (copy, Renewing);
            }

            var range = new PackRange(log.Id.TopicId, log.Id.Partition, copy.Generation, copy.End, end);
            await packs.AddAsync(range, batches[..intact]).ConfigureAwait(false);
            return (copy with { End = end, LastEpoch = epoch, Bytes = copy.Bytes + intact, Commits = null }, null);
        }
    }
}
