using System.Buffers;
using System.CommandLine;
using System.Text;
using Barnabas.Operations.Records;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management.KeptJournals;
using Barnabas.Storage.Segments;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary>
/// <c>storage read-journal</c>: gets acknowledged records back from the journal files that a replay has kept. Changes nothing
/// in the log directory, so the node may be running. Kafka has no such command.
/// </summary>
internal sealed class ReadJournalTool : Tool
{
    internal override string Name => "read-journal";

    internal override string Summary => "Lists, prints or saves the records of journal files that end in .skipped or .damaged.";

    internal override string[] Examples =>
    [
        "--files /var/lib/barnabas/journal-*.skipped",
        "--files /var/lib/barnabas/journal-*.skipped --partition orders-0",
    ];

    internal override IEnumerable<Option> Options => [Files, Partition, Save, All];

    private Option<string[]> Files { get; } = Flags.List("--files", "file", "The kept journal files of one node.");

    private Option<string?> Partition { get; } = Flags.Text(
        "--partition", "name", "Prints the records that this partition of the list lacks, for `produce --input json`.");

    private Option<string?> Save { get; } = Flags.Text(
        "--save", "folder", "Saves the missing records in a new folder instead, as segments for `dump-log`.");

    private Option<bool> All { get; } = Flags.Switch("--all", "Also prints or saves the records that the partition's log has.");

    internal override Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(Files);
        string[] paths = [.. run.All(Files).Select(static file => Path.GetFullPath(file)).Distinct()];
        Predicate<KeptBatch> isWanted = run.Has(All) ? static _ => true : static batch => !batch.IsInLog;
        KeptPartition[] partitions = Choose(Read(paths), run.Get(Partition));
        if (run.Get(Save) is { } folder)
        {
            run.Results.Tell(SaveSegments(partitions, isWanted, Path.GetFullPath(folder)));
        }
        else if (run.Has(Partition))
        {
            Print(run, partitions[0], isWanted);
        }
        else
        {
            List(run, partitions);
        }

        return Task.FromResult(0);
    }

    private static KeptPartition[] Read(string[] paths)
    {
        try
        {
            return new KeptJournal(FileDisk.Instance, JournalOptions.Default).Read(paths);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new ToolException($"The journal cannot be read: {failure.Message} Check the path, and run this as the node's user.", failure);
        }
    }

    private static KeptPartition[] Choose(KeptPartition[] partitions, string? name)
    {
        KeptPartition[] chosen = Array.FindAll(partitions, partition => name is null || partition.Name == name);
        return name is null || chosen.Length > 0
            ? chosen
            : throw new ToolException($"The files have no records of {name}. Leave out --partition to list what they have.");
    }

    private static void List(Invocation run, KeptPartition[] partitions)
    {
        var listing = new Listing("Kept records", "Partition", "First Offset", "Last Offset", "Records", "Missing", "Candidates");
        foreach ((string name, KeptBatch[] batches, string[] candidates) in partitions)
        {
            long records = batches.Sum(static batch => (long)batch.Records);
            long missing = batches.Where(static batch => !batch.IsInLog).Sum(static batch => (long)batch.Records);
            listing.Add(name, batches[0].Frame.BaseOffset, batches[^1].Frame.LastOffset, records, missing, candidates);
        }

        run.Results.Show(listing, isWide: true);
    }

    private static void Print(Invocation run, KeptPartition partition, Predicate<KeptBatch> isWanted)
    {
        var json = new ArrayBufferWriter<byte>();
        try
        {
            foreach (ExportRecord record in KeptRecords.Of(partition, isWanted))
            {
                json.ResetWrittenCount();
                ExportWriter.Write(record, json);
                run.Context.Data.WriteLine(Encoding.UTF8.GetString(json.WrittenSpan));
            }
        }
        catch (InvalidRecordsException failure)
        {
            throw new ToolException($"{partition.Name} cannot be printed: {failure.Message} Use --save, and then `barnabas dump-log`.", failure);
        }
    }

    /// <summary>The folder must be new, so that no log is overwritten.</summary>
    private static string[] SaveSegments(KeptPartition[] partitions, Predicate<KeptBatch> isWanted, string folder)
    {
        if (Path.Exists(folder))
        {
            throw new ToolException($"{folder} exists already. Name a new folder, outside the log directories.");
        }

        try
        {
            string[] lines =
            [
                .. from partition in partitions
                   let batches = Array.FindAll(partition.Batches, isWanted)
                   where batches.Length > 0
                   select $"Saved {SaveSegment(batches, Path.Combine(folder, partition.Name))}.",
            ];
            return lines is [] ? ["Nothing was saved, because no record is missing."] : lines;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"{folder} cannot be written: {failure.Message}", failure);
        }
    }

    private static string SaveSegment(KeptBatch[] batches, string folder)
    {
        string path = LogFileNames.Of(folder, batches[0].Frame.BaseOffset, LogFileNames.Log);
        var bytes = new ArrayBufferWriter<byte>();
        Array.ForEach(batches, batch => bytes.Write(batch.Bytes));
        FileDisk.Instance.EnsureDirectory(folder);
        FileDisk.Instance.ReplaceFile(path, bytes.WrittenSpan);
        return path;
    }
}
