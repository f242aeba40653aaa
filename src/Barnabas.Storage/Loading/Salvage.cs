using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>Keeps the bytes that a recovery removes from a log, in a <c>-stray</c> directory beside it. For one cut.</summary>
internal sealed class Salvage(PartitionLogOptions options, LogSyncer syncer)
{
    private const int BufferBytes = 64 * 1024;

    private readonly IDisk _disk = options.Context.Disk;

    /// <summary>The directory, or null while nothing has been kept.</summary>
    public string? Directory { get; private set; }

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
            string parent = Path.GetDirectoryName(options.Directory)!;
            string path = Path.Combine(parent, PartitionDirectoryName.Of(options.TopicPartition, options.Context.NewId(), PartitionDirectoryName.Stray));
            _disk.CreateDirectory(path);
            syncer.SyncDirectory(parent);
            Directory = path;
        }

        return Directory;
    }
}
