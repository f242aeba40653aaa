using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management.KeptJournals;

/// <summary>Reads the journal files that a replay has kept, and sorts their batches by partition. Changes nothing. For one thread.</summary>
internal sealed class KeptJournal(IDisk disk, JournalOptions options)
{
    private readonly Dictionary<string, LogFolder> _folders = new(StringComparer.Ordinal);

    /// <param name="paths">The full paths of the files.</param>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="InvalidDataException">A file does not have the name of a kept journal file.</exception>
    public KeptPartition[] Read(IEnumerable<string> paths)
    {
        OrderedDictionary<Guid, Run> runs = [];
        foreach (string path in paths)
        {
            AddEntries(path, runs);
        }

        Run[] all = [.. runs.Values.Where(static run => run.Batches.Count > 0)];
        PlaceByContent(all);
        return [.. all.GroupBy(static run => run.Name).Select(Compare).OrderBy(static partition => partition.Name, StringComparer.Ordinal)];
    }

    private static KeptPartition Compare(IGrouping<string, Run> runs)
    {
        KeptBatch[] batches = [.. runs.SelectMany(static run => run.Batches.Values).OrderBy(static batch => batch.Frame.BaseOffset)];
        HashSet<KeptBatch> inLog = runs.First().Folder?.Find(batches) ?? [];
        return new KeptPartition(
            runs.Key, Array.ConvertAll(batches, batch => batch with { IsInLog = inLog.Contains(batch) }), runs.First().Candidates);
    }

    private void AddEntries(string path, OrderedDictionary<Guid, Run> runs)
    {
        JournalFileName name = JournalRemains.NameOfKept(Path.GetFileName(path)) ?? throw new InvalidDataException(
            $"{path} is not named like a kept journal file, such as journal-ID.rounds.skipped. Its checksums depend on that name.");
        string directory = Path.GetDirectoryName(path)!;
        Dictionary<Guid, string?> places = JournalPlaces.Read(disk, path);
        var reader = new JournalReader(disk, directory, name, options.BlockBytes) { Path = path };
        foreach ((Guid id, int position, ReadOnlyMemory<byte> bytes) in reader.Entries())
        {
            if (places.TryGetValue(id, out string? place) && place is null)
            {
                continue;
            }

            if (!runs.TryGetValue(id, out Run? run))
            {
                run = new Run(id, directory) { Folder = place is null ? null : RecordedFolder(place, directory) };
                runs.Add(id, run);
            }

            run.Add(position, bytes.Span);
        }
    }

    /// <summary>The log directory may have been copied, or mounted elsewhere.</summary>
    private LogFolder RecordedFolder(string recorded, string directory) =>
        Path.Combine(directory, Path.GetFileName(recorded)) is var beside && disk.DirectoryExists(beside) ? FolderAt(beside) : FolderAt(recorded);

    /// <summary>Other software may have removed the notes. A run then belongs to the only log that has its first batch, or leads up to it.</summary>
    private void PlaceByContent(Run[] runs)
    {
        foreach (Run run in runs.Where(static run => run.Folder is null))
        {
            run.Choose([.. FoldersIn(run.Directory).Where(folder => folder.Has(run.First))]);
        }

        HashSet<LogFolder> taken = [.. runs.Select(static run => run.Folder).OfType<LogFolder>()];
        foreach (Run run in runs.Where(static run => run is { Folder: null, Candidates: [] }))
        {
            run.Choose([.. FoldersIn(run.Directory).Where(folder => !taken.Contains(folder) && folder.IsContinuedBy(run.First))]);
        }
    }

    private IEnumerable<LogFolder> FoldersIn(string directory) => disk.Directories(directory)
        .Where(static name => TopicPartition.TryParse(name, out _))
        .Select(name => FolderAt(Path.Combine(directory, name)));

    private LogFolder FolderAt(string path) => _folders.TryGetValue(path, out LogFolder? known) ? known : _folders[path] = new LogFolder(disk, path);

    /// <summary>The entries of one note, which are all of one segment.</summary>
    private sealed class Run(Guid id, string directory)
    {
        /// <summary>Of the journal file.</summary>
        public string Directory => directory;

        /// <summary>By position, because entries may repeat each other.</summary>
        public SortedList<int, KeptBatch> Batches { get; } = [];

        public LogFolder? Folder { get; set; }

        public string[] Candidates { get; private set; } = [];

        public KeptBatch First => Batches.GetValueAtIndex(0);

        public string Name => Folder?.Name ?? $"unknown.{id:N}";

        public void Add(int position, ReadOnlySpan<byte> bytes)
        {
            while (BatchFrame.TryParse(bytes, out BatchFrame frame) && frame.Size <= bytes.Length)
            {
                int size = (int)frame.Size;
                Batches[position] = new KeptBatch(frame, position, bytes[..size].ToArray());
                position += size;
                bytes = bytes[size..];
            }
        }

        public void Choose(LogFolder[] fitting)
        {
            Folder = fitting is [var only] ? only : null;
            Candidates = Folder is null ? Array.ConvertAll(fitting, static folder => folder.Name) : [];
        }
    }
}
