using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Context;

/// <summary>All messages that the storage logs. The texts of events are in <see cref="LogEvent"/>.</summary>
internal static partial class StorageLog
{
    [LoggerMessage(1, LogLevel.Warning, "Deleting the damaged producer snapshot {Path} ({Fault}); an older one is used if there is one")]
    public static partial void CorruptSnapshot(ILogger logger, string path, string fault);

    [LoggerMessage(
        2,
        LogLevel.Error,
        "{File}: bytes at position {Position} (after offset {LastOffset}) are not a complete batch: {Reason}. "
            + "{Truncated} bytes cut off, {Segments} later segments removed")]
    public static partial void Truncated(ILogger logger, string file, long position, long lastOffset, string reason, long truncated, int segments);

    [LoggerMessage(3, LogLevel.Information, "Recovered {Partition}: {Segments} segments, {Bytes} bytes checked, {Truncated} bytes cut off, in {Milliseconds:F0} ms")]
    public static partial void Recovered(ILogger logger, string partition, int segments, long bytes, long truncated, double milliseconds);

    [LoggerMessage(4, LogLevel.Warning, "{File} has no usable indexes ({Reason}): the segment is checked and its indexes are rebuilt")]
    public static partial void MissingIndex(ILogger logger, string file, string reason);

    [LoggerMessage(LogLevel.Warning, "{File} spans more offsets than its index can hold, and is split into {Parts} segments")]
    public static partial void Splitting(ILogger logger, string file, int parts);

    [LoggerMessage(5, LogLevel.Warning, "Deleting index file {File}, which has no log file")]
    public static partial void OrphanedIndex(ILogger logger, string file);

    [LoggerMessage(7, LogLevel.Error, "{Directory}: the disk is full: {Message}. Appends fail until there is space; reads go on")]
    public static partial void DiskFull(ILogger logger, string directory, string message);

    [LoggerMessage(16, LogLevel.Warning, "The disk refused to write appended records early; the next flush or the operating system writes them")]
    public static partial void WriteBehindFailed(ILogger logger, Exception exception);

    [LoggerMessage(24, LogLevel.Error, "{Directory}: {Message}")]
    public static partial void OutOfFiles(ILogger logger, string directory, string message);

    [LoggerMessage(23, LogLevel.Warning, "The topic id of {Partition} could not be written yet, and will be with the next flush: {Message}")]
    public static partial void NoTopicId(ILogger logger, string partition, string message);

    [LoggerMessage(22, LogLevel.Warning, "{Message} From now on fewer files of partitions are kept open")]
    public static partial void FewerOpenFiles(ILogger logger, string message);

    [LoggerMessage(8, LogLevel.Critical, "Log directory {Directory} failed and is offline. This affects {Partition}")]
    public static partial void DirectoryFailed(ILogger logger, Exception exception, string directory, string partition);

    [LoggerMessage(9, LogLevel.Information, "{Partition}: rolled a new segment at offset {BaseOffset}")]
    public static partial void Rolled(ILogger logger, string partition, long baseOffset);

    [LoggerMessage(12, LogLevel.Information, "Loaded {Logs} logs of {Directory} in {Milliseconds:F0} ms ({Shutdown})")]
    public static partial void Loaded(ILogger logger, int logs, string directory, double milliseconds, string shutdown);

    [LoggerMessage(13, LogLevel.Warning, "{Directory} is not a partition directory and is ignored")]
    public static partial void UnknownDirectory(ILogger logger, string directory);

    [LoggerMessage(14, LogLevel.Warning, "{File} cannot be read and is treated as empty: {Message}")]
    public static partial void CorruptCheckpoint(ILogger logger, string file, string message);

    [LoggerMessage(
        25,
        LogLevel.Warning,
        "The leader epochs of {Partition} did not match its records and were repaired (removed: {Removed}; added: {Added}). "
            + "Check with barnabas replica-verification that its replicas agree")]
    public static partial void RepairedEpochs(ILogger logger, string partition, string removed, string added);

    [LoggerMessage(28, LogLevel.Error, "{Task} failed for {Partition} and will be retried")]
    public static partial void PartitionTaskFailed(ILogger logger, Exception exception, string task, string partition);

    [LoggerMessage(29, LogLevel.Error, "{Task} failed. The storage goes on with its other work")]
    public static partial void TaskFailed(ILogger logger, Exception exception, string task);

    [LoggerMessage(
        31,
        LogLevel.Information,
        "{Directory} cannot be renamed yet, probably because a file in it is open. It is no longer used, and the rename is retried")]
    public static partial void RenameDeferred(ILogger logger, string directory);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Reason}. Files are still synced, but whether new and renamed ones survive a power failure is up to the file system")]
    public static partial void SyncUnsupported(ILogger logger, string reason);

    [LoggerMessage(32, LogLevel.Warning, "Work in {Directory} is postponed: {Message}")]
    public static partial void InUse(ILogger logger, string directory, string message);

    [LoggerMessage(15, LogLevel.Information, "Deleted directory {Directory}")]
    public static partial void DeletedDirectory(ILogger logger, string directory);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Directory} is kept, because it may be the last whole log of a move to {Offline}, which is offline. "
            + "If that disk is lost, stop the broker, and rename the directory to the partition's name. "
            + "Before such a disk returns, move the partition's directories off it. "
            + "If no move is affected, a start with all log directories online deletes the directory")]
    public static partial void DeletionPostponed(ILogger logger, string directory, string offline);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Partition} has moved to a log directory that this broker no longer has. Its records from before the move are kept in "
            + "{Directory}. If the partition stays offline, stop the broker, and rename that directory to the partition's name. "
            + "If several are kept, take the one that ends latest. Before the lost disk returns, move the partition's directories off it. "
            + "If the partition goes on, do not rename: see docs/operate/salvage.md. "
            + "The broker deletes the directory once its replica has these records again. If the topic is deleted, delete the directory yourself")]
    public static partial void KeptOriginalOfMove(ILogger logger, string partition, string directory);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Directory} is kept, because it may have records of {Partition} that were lost with a disk. If barnabas cluster status "
            + "reports records-set-aside, see docs/operate/salvage.md. Do not rename the directory: the partition has another log now")]
    public static partial void OriginalOfMoveHasMore(ILogger logger, string partition, string directory);

    [LoggerMessage(
        17,
        LogLevel.Warning,
        "{Directory} holds records or metadata that were set aside, for example in {Example} (stray directories: {Count}). "
        + "They may be the only copies, so read docs/operate/salvage.md before you delete any")]
    public static partial void StrayDirectories(ILogger logger, string directory, int count, string example);

    [LoggerMessage(Level = LogLevel.Information, Message = "The last process was killed, but the logs have all that it wrote")]
    public static partial void EndsReached(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Count} logs lack records that the last process on this machine wrote, so this start counts as one after a power failure")]
    public static partial void EndsLost(ILogger logger, int count);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The end offsets of the logs cannot be recorded, so elections will treat a killed process of this broker "
            + "like a power failure: {Reason}")]
    public static partial void EndsNotRemembered(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Replayed the journal of {Directory}: {Bytes} bytes into {Segments} segments")]
    public static partial void JournalReplayed(ILogger logger, string directory, long bytes, int segments);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The journal file {Path} is damaged, so up to {Count} logs may lack acknowledged records. Those with other replicas "
            + "get the records from there. Check the disk. The file is kept: read it with `barnabas storage read-journal`")]
    public static partial void JournalDamaged(ILogger logger, string path, int count);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Other software has opened {Directory} after a crash, without replaying the journal. If that crash was a power failure, "
            + "acknowledged records may exist only in {Path}. Read that file with `barnabas storage read-journal`")]
    public static partial void JournalSkipped(ILogger logger, string directory, string path);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The journal file {Path} has records of {Count} segments that are in no log directory, so the file is kept. "
            + "Somebody may have removed or moved a partition's files after a crash. If that crash was a power failure, "
            + "acknowledged records may exist only in this file. Read the file with `barnabas storage read-journal`")]
    public static partial void JournalUnapplied(ILogger logger, string path, int count);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The disk has no room for the list of the partitions in {Path}")]
    public static partial void JournalPlacesUnsaved(ILogger logger, string path);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The journal of {Directory} cannot be written for now, so each log is flushed by itself, which is slower: {Reason}")]
    public static partial void JournalPaused(ILogger logger, string directory, string reason);

    [LoggerMessage(Message = "{Partition}{Text}")]
    public static partial void Event(ILogger logger, LogLevel level, Exception? failure, TopicPartition partition, string text);
}
