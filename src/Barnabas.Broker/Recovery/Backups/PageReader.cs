using System.Buffers;
using Barnabas.Broker.Background;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Backups;

/// <summary>Intact batches of a log. It is empty if there is an error, or the offsets up to the mark have no records.</summary>
/// <param name="Error">CorruptMessage if the first batch is damaged or missing.</param>
/// <param name="End">The offset after the batches.</param>
internal sealed record LogPage(ErrorCode Error, long End) : IDisposable
{
    public IMemoryOwner<byte>? Owner { get; init; }

    public ReadOnlyMemory<byte> Batches { get; init; }

    /// <summary>Whether the batches have a record for every offset.</summary>
    public bool IsDense { get; init; }

    public bool HasTransactions { get; init; }

    public void Dispose() => Owner?.Dispose();
}

/// <summary>Reads the batches below the marks, and finds the way around damaged ones. Stateless.</summary>
internal sealed class PageReader(DiskThreads disk, NodeTasks tasks)
{
    public const int PageBytes = 512 * 1024;

    /// <summary>A disk that hangs must not keep the round, and with it the holds on all logs, from ending.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    public async Task<LogPage> ReadAsync(MarkedLog log, long offset)
    {
        long end = log.ReadableEnd(offset);
        var reading = disk.Run(() => log.Log.Hold.Read(offset, PageBytes, end));
        Task waiting = reading.WaitAsync(ReadTimeout, tasks.Time, tasks.Stopping);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        tasks.Stopping.ThrowIfCancellationRequested();
        if (!reading.IsCompleted)
        {
            return new LogPage(ErrorCode.RequestTimedOut, offset);
        }

        var (error, memory, length) = await reading.ConfigureAwait(false);
        if (memory is null)
        {
            return new LogPage(error == ErrorCode.None && end < log.End ? ErrorCode.CorruptMessage : error, offset);
        }

        FetchedBatches.Check(memory.Memory.Span[..length], out int intact);
        return Scan(memory.Memory[..intact], offset, end) with { Owner = memory };
    }

    /// <summary>Returns where the damage at an offset ends, at most the mark. Returns null if the log cannot be read now.</summary>
    public async Task<long?> SkipDamageAsync(MarkedLog log, long damaged)
    {
        long intact = log.End;
        for (long step = 1; damaged + 1 < intact; step = Math.Min(2 * step, int.MaxValue))
        {
            long offset = damaged + Math.Min(step, (intact - damaged) / 2);
            using LogPage page = await ReadAsync(log, offset).ConfigureAwait(false);
            switch (page.Error)
            {
                case ErrorCode.None:
                    intact = offset;
                    break;
                case ErrorCode.CorruptMessage:
                    damaged = offset;
                    break;
                default:
                    return null;
            }
        }

        return intact;
    }

    /// <summary>The checksums do not cover the offsets, so it takes only batches that are in order.</summary>
    private static LogPage Scan(ReadOnlyMemory<byte> batches, long offset, long end)
    {
        (int Length, long Next) taken = (0, offset);
        (int Length, long Next) certain = taken;
        bool isDense = true;
        bool hasTransactions = false;
        while (BatchFrame.TryParse(batches.Span[taken.Length..], out BatchFrame frame) && frame.LastOffset < end)
        {
            if (frame.LastOffset < taken.Next || (taken.Length > 0 && frame.BaseOffset < taken.Next))
            {
                // If the batch before has jumped ahead, that is the damaged one.
                taken = certain;
                break;
            }

            bool follows = frame.BaseOffset <= taken.Next;
            isDense &= follows && !frame.IsLegacy
                && new RecordBatchHeader(batches.Span[taken.Length..]).RecordCount > frame.LastOffset - frame.BaseOffset;
            hasTransactions |= !frame.IsLegacy && new RecordBatchHeader(batches.Span[taken.Length..]).Attributes.IsTransactional;
            (int, long) next = (taken.Length + (int)frame.Size, frame.LastOffset + 1);
            certain = follows ? next : taken;
            taken = next;
        }

        ErrorCode error = taken.Length == 0 ? ErrorCode.CorruptMessage : ErrorCode.None;
        return new LogPage(error, taken.Next) { Batches = batches[..taken.Length], IsDense = isDense, HasTransactions = hasTransactions };
    }
}
