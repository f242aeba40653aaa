using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management;

/// <summary>
/// Frees the deleted records at the beginning of a segment that was renamed into a stray, because the disk had no room for
/// a copy of its end. The end moves to other files, last part first, so the work needs room for only one part. Each record
/// is in a readable file at every moment. For one run.
/// </summary>
internal sealed class StrayTrimming(LogDirectory directory, StorageContext context)
{
    /// <summary>The maintenance loop has other work too.</summary>
    private const long MaxBytesOfRun = 32 << 20;

    /// <summary>Each file wastes a part of its last block, so many small parts would use up the reserve.</summary>
    private const long MinPartBytes = 64 << 10;

    /// <summary>With less free space than this, the directory's reserve is used too.</summary>
    private const long LittleRoom = 2 << 20;

    private const int BufferBytes = 64 << 10;
    private const string Temporary = "part.tmp";

    private readonly IDisk _disk = context.Disk;
    private long _movedBytes;

    /// <exception cref="IOException">The disk failed.</exception>
    public void Run()
    {
        directory.HasUntrimmedStray = false;
        foreach ((string stray, TopicPartition partition) in StrayDirectories.In(_disk, directory.DirectoryPath))
        {
            try
            {
                TrimAll(stray, partition);
            }
            catch (IOException failure)
            {
                // Operators work in these directories, which must not take the disk offline.
                StorageLog.PartitionTaskFailed(context.Logger, failure, "Freeing the deleted records in a stray", partition.ToString());
            }
        }

        if (_movedBytes >= MaxBytesOfRun)
        {
            directory.HasUntrimmedStray = true;
        }
    }

    /// <summary>Returns where the parts begin. A part is larger than the limit only if it has one batch, or ends with damage.</summary>
    private static Stack<long> PartsOf(IDiskFile file, long start, long limit)
    {
        Stack<long> parts = new([start]);
        var reader = new BatchFrameReader(file, start, file.Length, new byte[BufferBytes]);
        while (reader.MoveNext())
        {
            if (reader.Position > parts.Peek() && reader.NextPosition - parts.Peek() > limit)
            {
                parts.Push(reader.Position);
            }
        }

        return parts;
    }

    private void TrimAll(string stray, TopicPartition partition)
    {
        foreach (string name in _disk.Files(stray))
        {
            if (_movedBytes < MaxBytesOfRun && StrayFileNames.TryParseUntrimmed(name, out long baseOffset, out long start))
            {
                SyncLog(partition);
                Trim(Path.Combine(stray, name), baseOffset, start, ChoosePartBytes());
            }
        }
    }

    /// <summary>A power failure must not bring a shortened segment back into its log.</summary>
    private void SyncLog(TopicPartition partition)
    {
        string log = Path.Combine(directory.DirectoryPath, partition.ToString());
        if (_disk.DirectoryExists(log))
        {
            directory.Syncer.SyncDirectory(log);
        }
    }

    private long ChoosePartBytes()
    {
        if (Usable() < LittleRoom)
        {
            directory.Room.OnRefused(bytes: 1);
        }

        return Math.Clamp(Usable() / 2, MinPartBytes, MaxBytesOfRun);

        long Usable() => _disk.SpaceOrPlenty(directory.DirectoryPath).Usable;
    }

    private void Trim(string path, long baseOffset, long start, long limit)
    {
        try
        {
            if (TryMoveEnd(path, baseOffset, start, limit))
            {
                _disk.DeleteFile(path);
            }
        }
        catch (IOException full) when (full.IsDiskFull() && limit > MinPartBytes)
        {
            // Others have taken some of the room, or a quota applies.
            Trim(path, baseOffset, start, Math.Max(limit / 4, MinPartBytes));
        }
    }

    /// <summary>Returns false if the run has done its share before the file has only deleted records.</summary>
    private bool TryMoveEnd(string path, long baseOffset, long start, long limit)
    {
        string stray = Path.GetDirectoryName(path)!;
        using IDiskFile file = _disk.Open(path, create: false);
        Stack<long> parts = PartsOf(file, start, limit);
        while (file.Length > start && _movedBytes < MaxBytesOfRun)
        {
            long position = parts.Pop();
            directory.Room.WithReserve(() => CopyEnd(file, position, Path.Combine(stray, StrayFileNames.OfPart(baseOffset, position))));
            directory.Syncer.SyncDirectory(stray);
            _movedBytes += file.Length - position;
            file.SetLength(position);

            // Some file systems reuse the blocks only after a sync.
            directory.Syncer.Sync(file, path);
        }

        return file.Length <= start;
    }

    private void CopyEnd(IDiskFile file, long position, string path)
    {
        string temporary = Path.Combine(Path.GetDirectoryName(path)!, Temporary);
        try
        {
            using (IDiskFile part = _disk.Open(temporary, create: true))
            {
                part.SetLength(0);
                file.CopyTo(part, position, file.Length, new byte[BufferBytes]);
                directory.Syncer.Sync(part, temporary);
            }

            _disk.MoveFile(temporary, path);
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            _disk.DeleteFile(temporary);
            throw;
        }
    }
}
