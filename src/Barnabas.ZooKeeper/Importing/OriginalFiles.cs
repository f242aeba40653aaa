using System.Globalization;
using System.IO.Compression;
using Barnabas.Storage.Disk;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.ZooKeeper.Importing;

/// <summary>The snapshots and transaction logs that Apache ZooKeeper keeps in <c>version-2</c>. They are only read.</summary>
internal sealed class OriginalFiles(IDisk disk, string dataDirectory, string logDirectory)
{
    private const int SnapshotMagic = 0x5a4b534e;
    private const int LogMagic = 0x5a4b4c47;
    private const int HeaderBytes = 16;
    private const byte EndOfRecord = 0x42;

    private readonly string[] _directories = [.. new[] { dataDirectory, logDirectory }.Select(parent => Path.GetFullPath(Path.Combine(parent, "version-2"))).Distinct()];

    /// <summary>Apache ZooKeeper begins a new log after each start, so a new name shows that it has run.</summary>
    public IEnumerable<string> Names => Find("log").Concat(Find("snapshot")).Select(file => Path.GetFileName(file.Path));

    /// <summary>Returns the state that Apache ZooKeeper would start with, which is the empty one if there are no files.</summary>
    /// <exception cref="InvalidDataException">The files are damaged or incomplete.</exception>
    public KeeperMachine Import(ILogger logger)
    {
        try
        {
            List<(string Path, long Zxid)> snapshots = Find("snapshot"), logs = Find("log");
            OriginalState state = Enumerable.Reverse(snapshots).Select(file => TryReadSnapshot(file.Path, file.Zxid, logger)).FirstOrDefault(read => read is not null)
                ?? (snapshots.Count == 0 && logs is [] or [(_, 1 or 0x100000001), ..] ? new() : throw new InvalidDataException("No snapshot can be read."));
            foreach (JuteReader transaction in logs.Skip(logs.FindLastIndex(log => log.Zxid <= state.Zxid)).SelectMany(log => Transactions(log.Path)))
            {
                state.Replay(transaction);
            }

            return snapshots is [.., var newest] && state.Zxid < newest.Zxid
                ? throw new InvalidDataException($"{newest.Path} cannot be read, and the logs end before it.")
                : state.ToMachine(CurrentEpoch());
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"Cannot import Apache ZooKeeper's data from {this} ({e.Message.TrimEnd('.')}): check dataLogDir, or copy the files from a healthy server.", e);
        }
    }

    public override string ToString() => string.Join(" and ", _directories);

    private static long Adler32(ReadOnlySpan<byte> bytes)
    {
        const uint Modulus = 65521;
        (uint low, uint high) = (1, 0);
        foreach (byte next in bytes)
        {
            low = (low + next) % Modulus;
            high = (high + low) % Modulus;
        }

        return (high << 16) | low;
    }

    private static JuteReader AfterHeader(byte[] file, int magic, string path) =>
        file.Length >= HeaderBytes && new JuteReader(file).Int() == magic ? new(file.AsMemory(HeaderBytes)) : throw new InvalidDataException($"{path} has an unknown format.");

    private static byte[] Unzip(byte[] bytes)
    {
        using var zipped = new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress);
        using var plain = new MemoryStream();
        zipped.CopyTo(plain);
        return plain.ToArray();
    }

    private static long ZxidOf(string name, string kind) =>
        name.Split('.') is [var first, var number, ..] && first == kind && long.TryParse(number, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out long zxid) ? zxid : -1;

    private List<(string Path, long Zxid)> Find(string kind) =>
    [
        .. _directories.Where(disk.DirectoryExists)
            .SelectMany(directory => disk.Files(directory).Select(name => (Path: Path.Combine(directory, name), Zxid: ZxidOf(name, kind))))
            .Where(file => file.Zxid >= 0)
            .OrderBy(file => file.Zxid),
    ];

    private long CurrentEpoch()
    {
        string path = Path.Combine(_directories[0], "currentEpoch");
        return disk.FileExists(path) && int.TryParse(disk.ReadText(path), CultureInfo.InvariantCulture, out int epoch) ? epoch : 0;
    }

    /// <summary>A crash can leave the newest snapshot incomplete. An older one and more of the log replace it.</summary>
    private OriginalState? TryReadSnapshot(string path, long zxid, ILogger logger)
    {
        try
        {
            byte[] bytes = Path.GetExtension(path) switch
            {
                ".snappy" => throw new InvalidDataException("It is compressed with Snappy: start Apache ZooKeeper once without snapshot.compression.method."),
                ".gz" => Unzip(disk.ReadFile(path)),
                _ => disk.ReadFile(path),
            };
            JuteReader from = AfterHeader(bytes, SnapshotMagic, path);
            var state = OriginalState.Read(from, zxid);
            return Adler32(bytes.AsSpan(..^from.Remaining)) == from.Long() ? state : throw new InvalidDataException("Its checksum is wrong.");
        }
        catch (InvalidDataException e)
        {
            logger.SkippedSnapshot(path, e.Message);
            return null;
        }
    }

    /// <summary>A log ends in the zeros that it was padded with, or within a record that was never acknowledged.</summary>
    private IEnumerable<JuteReader> Transactions(string path)
    {
        byte[] bytes = disk.ReadFile(path);
        JuteReader from = bytes.Length == 0 ? new(bytes) : AfterHeader(bytes, LogMagic, path);
        while (from.Remaining > sizeof(long) + sizeof(int) && (from.Long(), from.Int()) is var (checksum, length) && length < from.Remaining)
        {
            ReadOnlyMemory<byte> record = from.Take(length);
            bool isWhole = from.Take(1).Span[0] == EndOfRecord;
            if (!isWhole && !bytes.AsSpan(^from.Remaining).ContainsAnyExcept((byte)0))
            {
                break;
            }

            yield return isWhole && Adler32(record.Span) == checksum ? new(record) : throw new InvalidDataException($"{path} is damaged before byte {bytes.Length - from.Remaining}.");
        }
    }
}
