using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Runtime;

/// <summary>Appends a decision's records to the log as one batch. Owned by a shard's loop.</summary>
internal sealed class RecordAppender(ICoordinatorShard shard, ICoordinatorLog log, CoordinatorBatchWriter writer, ILogger logger) : IDisposable
{
    /// <summary>The offset after the last record, whether it was appended here or before the shard was loaded.</summary>
    public long EndOffset { get; private set; }

    public void OnLoaded() => EndOffset = log.EndOffset;

    /// <summary>Returns the offset of the first record, or the error for the requests that wait for the decision. On an error nothing was written.</summary>
    public (ErrorCode Error, long BaseOffset) Append(Decision decision, int leaderEpoch)
    {
        CoordinatorAppend appended;
        try
        {
            appended = writer.Write(decision) switch
            {
                null => new(ErrorCode.MessageTooLarge, -1, TooLarge(decision)),
                { } marker when decision.Outcome is { EndsEpoch: true } => log.AppendEpochEnd(marker, leaderEpoch),
                { } batch => log.Append(batch, leaderEpoch),
            };
        }
        catch (Exception failure)
        {
            CoordinatorLog.EventFailed(logger, failure, log.Name);
            return (ErrorCode.UnknownServerError, -1);
        }
        finally
        {
            writer.Trim();
        }

        if (appended.Error != ErrorCode.None)
        {
            CoordinatorLog.AppendFailed(logger, decision.RecordCount, log.Name, appended.Error, appended.Message);
            return (AppendErrors.ToClient(appended.Error, shard.ErrorIfTooLarge(decision)), -1);
        }

        EndOffset = appended.BaseOffset + decision.RecordCount;
        return (ErrorCode.None, appended.BaseOffset);
    }

    public void Dispose() => writer.Dispose();

    private string TooLarge(Decision decision) =>
        $"They exceed {decision.MaxBatchBytes} bytes when compressed, or {writer.MaxUncompressedBytes} bytes before that: "
        + "raise the topic's max.message.bytes and segment.bytes, or give the node more memory.";
}
