using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>A state of the log directories for other software to open, and what must be in it.</summary>
internal sealed record CrashSample(string Name, Scenario Scenario, DiskState Disk, Ledger Ledger)
{
    /// <summary>For each operation of each scenario, some of the crash states during it, and a clean stop after it.</summary>
    public static IEnumerable<CrashSample> Draw(int perOperation)
    {
        var random = new Random(1);
        foreach (Scenario scenario in Scenario.All)
        {
            // Without checkpoints, other software cannot know which records were deleted.
            foreach (Operation operation in scenario.Operations.Where(static operation => operation != Operation.LoseCheckpoints))
            {
                List<Machine.Moment> moments = [];
                new Machine(scenario).Run(operation, moments: moments);
                for (int i = 0; i < perOperation; i++)
                {
                    Machine.Moment moment = moments[random.Next(moments.Count)];
                    string name = $"{scenario.Name}: a power cut in {operation} after {moment.After}";
                    yield return new CrashSample(name, scenario, AnyCrashState(moment.Disk, random), moment.Ledger);
                }

                // Few of a move's steps are between its renames, so chance would miss them.
                foreach (Machine.Moment moment in operation == Operation.Move ? moments : [])
                {
                    yield return new CrashSample($"{scenario.Name}: a kill after {moment.After}", scenario, moment.Disk, moment.Ledger);
                }

                var stopped = new Machine(scenario);
                stopped.Run(operation);
                stopped.Stop();
                yield return new CrashSample($"{scenario.Name}: a clean stop after {operation}", scenario, stopped.Disk, stopped.Ledger);
            }
        }
    }

    /// <summary>Writes the files below a real directory. Returns the paths of the log directories.</summary>
    public string[] WriteTo(string directory)
    {
        Directory.CreateDirectory(directory);
        Disk.CopyTo(FileDisk.Instance, directory);
        return [.. Scenario.Directories.Select(path => Directory.CreateDirectory(directory + path).FullName)];
    }

    /// <summary>Whether these batches are all of one history, and include its flushed ones.</summary>
    public bool IsKeptBy(IReadOnlyCollection<StoredBatch> found) => Ledger.Earlier.Append(Ledger.Current).Any(history =>
        found.All(batch => history.Entries.Any(entry => entry.Batch == batch))
        && history.Entries.All(entry => found.Contains(entry.Batch) || entry.IsObsolete
            || entry.Batch.Last < Math.Max(history.Start, history.Uploaded) || entry.Batch.Last >= history.Durable));

    private static DiskState AnyCrashState(DiskState disk, Random random)
    {
        DiskState chosen = disk;
        var states = new CrashOdometer(disk);
        for (int count = 1; states.MoveNext(); count++)
        {
            chosen = random.Next(count) == 0 ? states.Build() : chosen;
        }

        return chosen;
    }
}
