using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Journaling;

/// <summary>Reads the entries of one journal file. For one thread.</summary>
internal sealed class JournalReader(IDisk disk, string directory, JournalFileName name, int blockBytes)
{
    /// <summary>A kept file has a further ending.</summary>
    public string Path { get; init; } = System.IO.Path.Combine(directory, name.ToString());

    /// <summary>Whether a round is bad although it had been durable. Known once all entries have been read.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Returns the entries of all valid rounds. The bytes of an entry are valid until the next is read.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public IEnumerable<(Guid Id, int Position, ReadOnlyMemory<byte> Bytes)> Entries()
    {
        using IDiskFile file = disk.Open(Path, create: false);
        var round = new JournalRound(blockBytes, name.IsOfFormat10);
        int firstBad = int.MaxValue;
        for (int position = 0, length = (int)Math.Min(file.Length, 1 << 30); position < length;)
        {
            if (!round.TryRead(file, name.Id, position))
            {
                firstBad = Math.Min(firstBad, position);
                position += blockBytes;
                continue;
            }

            // A crash can tear only the rounds that were not durable yet.
            IsDamaged |= round.DurableBelow > firstBad;
            position += round.Size;
            foreach (var entry in round.Entries())
            {
                yield return entry;
            }
        }
    }
}
