using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>Keeps the bytes that a recovery or a follower removes from a log, in a <c>-stray</c> directory beside it. For one cut.</summary>
internal sealed class Salvage(StorageContext context, TopicPartition partition, string logPath, LogSyncer syncer)
{
    /// <summary>An empty file that lets retention delete the stray.</summary>
    public const string ExpiryMarker = "expires";

    /// <summary>An empty file in a stray with committed records, which the node reports as a problem.</summary>
    public const string CommittedMarker = "committed";

    /// <summary>The same for records that may have been committed before an unclean election.</summary>
    public const string UncleanMarker = "unclean";

    /// <summary>An empty file in a stray whose log still has all its records, so that nothing has to keep the stray.</summary>
    public const string UnfinishedMarker = "unfinished";

    private const int BufferBytes = 64 * 1024;

    /// <summary>One sync of a whole segment could take so long that the disk would count as hanging.</summary>
    private const int BytesPerSync = 256 * BufferBytes;

    private readonly IDisk _disk = context.Disk;

    /// <summary>The directory, or null while nothing has been kept.</summary>
    public string? Directory { get; private set; }

    public static string? MarkerOf(SalvageReason reason) => reason switch
    {
        SalvageReason.Committed => CommittedMarker,
        SalvageReason.Unclean => UncleanMarker,
        SalvageReason.Unconfirmed => ExpiryMarker,
        _ => null,
    };

    /// <summary>Copies a segment from a position on.</summary>
    /// <exception cref="IOException">The disk failed or is full. No part of the copy is left.</exception>
    public void CopyEnd(LogSegment segment, int position)
    {
        string path = Path.Combine(Create(), $"{Path.GetFileName(segment.Log.Path)}.from-{position}");
        try
        {
            using SegmentFile.Use log = segment.Log.Open();
            using IDiskFile copy = _disk.Open(path, create: true);
            log.File.CopyTo(copy, position, log.File.Length, new byte[BufferBytes]);
            syncer.Sync(copy, path);
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            _disk.DeleteFile(path);
            throw;
        }
    }

    /// <summary>Copies the batches from a position on, under the name of their segment, so that tools can read them.</summary>
    /// <returns>False if the segment was deleted, or the copy is no longer wanted.</returns>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public bool TryCopy(LogSegment segment, int position, Func<bool> isWanted)
    {
        if (!segment.Log.TryAcquire(out IDiskFile log))
        {
            return false;
        }

        try
        {
            string path = Path.Combine(Create(), LogFileNames.Of(segment.BaseOffset, LogFileNames.Log));
            using IDiskFile copy = _disk.Open(path, create: true);
            byte[] buffer = new byte[BufferBytes];
            long end = Math.Min(segment.Size, log.Length);
            for (long start = position; start < end && isWanted(); start += BytesPerSync)
            {
                log.CopyTo(copy, start, Math.Min(end, start + BytesPerSync), buffer, at: start - position);
                syncer.Sync(copy, path);
            }

            return isWanted();
        }
        finally
        {
            segment.Log.Release();
        }
    }

    /// <summary>Creates a stray that the maintenance deletes unless <see cref="Finish"/> follows.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Begin() => _disk.Open(Path.Combine(Create(), UnfinishedMarker), create: true).Dispose();

    /// <summary>Gives a copy that <see cref="Begin"/> has started the marker of its reason.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Finish(SalvageReason reason)
    {
        string unfinished = Path.Combine(Create(), UnfinishedMarker);
        if (MarkerOf(reason) is not { } marker)
        {
            _disk.DeleteFile(unfinished);
        }
        else if (_disk.FileExists(unfinished))
        {
            _disk.MoveFile(unfinished, Path.Combine(Create(), marker));
        }
        else
        {
            _disk.Open(Path.Combine(Create(), marker), create: true).Dispose();
        }
    }

    /// <summary>Deletes an unfinished copy.</summary>
    public void Discard()
    {
        if (Directory is not null)
        {
            _disk.DeleteDirectory(Directory);
        }
    }

    /// <summary>Takes the record file of a whole segment out of the log, which needs no space.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Take(LogSegment segment)
    {
        segment.Close();
        _disk.MoveFile(segment.Log.Path, Path.Combine(Create(), Path.GetFileName(segment.Log.Path)));
    }

    /// <summary>Call it before the log's own directory is synced.</summary>
    public void Sync()
    {
        if (Directory is not null)
        {
            syncer.SyncDirectory(Directory);
        }
    }

    private string Create()
    {
        if (Directory is null)
        {
            string parent = Path.GetDirectoryName(logPath)!;
            string path = Path.Combine(parent, PartitionDirectoryName.Of(partition, context.NewId(), PartitionDirectoryName.Stray));
            _disk.CreateDirectory(path);
            syncer.SyncDirectory(parent);
            Directory = path;
        }

        return Directory;
    }
}
