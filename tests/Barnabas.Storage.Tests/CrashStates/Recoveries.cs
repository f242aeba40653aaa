namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>Recovers the crash states of a scenario, each only once, and remembers what it found in them.</summary>
internal sealed class Recoveries(Scenario scenario)
{
    private const int Seed = 1000;

    private readonly Dictionary<string, Observation> _distinct = [];
    private readonly Dictionary<(ulong Hash, bool CrashesAgain), Observation[]> _ofDisks = [];
    private readonly Dictionary<(ulong Hash, bool CrashesAgain), Observation[]> _ofCrashStates = [];

    /// <summary>The number of different crash states so far.</summary>
    public int Count { get; private set; }

    /// <summary>Returns all that a start may find if the power fails now.</summary>
    /// <param name="disk">The disk before the power cut.</param>
    /// <param name="crashesAgain">Whether the power also fails at each step of each recovery.</param>
    public Observation[] After(DiskState disk, bool crashesAgain)
    {
        (ulong, bool) key = (disk.Hash(), crashesAgain);
        if (!_ofDisks.TryGetValue(key, out Observation[]? all))
        {
            HashSet<Observation> found = [];
            for (var states = new CrashOdometer(disk); states.MoveNext();)
            {
                found.UnionWith(In(states, crashesAgain));
            }

            _ofDisks[key] = all = [.. found];
        }

        return all;
    }

    /// <summary>Describes a crash state in which a start finds this.</summary>
    public string Explain(DiskState disk, bool crashesAgain, Observation seen)
    {
        for (var states = new CrashOdometer(disk); states.MoveNext();)
        {
            if (In(states, crashesAgain).Contains(seen))
            {
                bool isFirstCrash = In(states, crashesAgain: false).Contains(seen);
                return $"{states.Build()}{(isFirstCrash ? "" : "; and another power cut during or after its recovery")}";
            }
        }

        throw new ArgumentException("No crash state of the disk leads there.", nameof(seen));
    }

    private Observation[] In(CrashOdometer states, bool crashesAgain)
    {
        if (_ofCrashStates.TryGetValue((states.Hash, crashesAgain), out Observation[]? known))
        {
            return known;
        }

        var disk = new CrashDisk(states.Build());
        List<DiskState> steps = [];
        disk.OnStep = crashesAgain ? () => steps.Add(disk.State) : null;
        Observation[] found = [.. Recover(disk).Select(Distinct)];
        Count += _ofCrashStates.TryAdd((states.Hash, false), found) ? 1 : 0;
        return _ofCrashStates[(states.Hash, crashesAgain)] = [.. found.Union(steps.SelectMany(step => After(step, crashesAgain: false)))];
    }

    private Observation Distinct(Observation seen)
    {
        string text = seen.ToString();
        return _distinct.TryAdd(text, seen) ? seen : _distinct[text];
    }

    /// <summary>Returns the log as it is loaded and, if it was being moved, as it is after the move.</summary>
    private Observation[] Recover(CrashDisk disk)
    {
        try
        {
            var process = new StorageProcess(scenario, disk, Seed);
            if (process.Manager.Directories.Any(static directory => !directory.IsOnline))
            {
                return [Observation.Of(new Violation("a start takes a healthy disk offline", ""))];
            }

            int generation = StorageProcess.GenerationOf(process.Log);
            if (generation == 0)
            {
                bool hasRecords = process.Log?.LogEndOffset > process.Log?.LogStartOffset;
                return [hasRecords ? Observation.Of(new Violation("records have lost their topic id", "")) : Observation.Absent];
            }

            PartitionLog log = process.Assign(generation);
            process.RestoreHighWatermark();
            Observation loaded = Observation.Of(log, scenario, disk);
            disk.OnStep = null;
            if (process.Copy is null)
            {
                return [loaded];
            }

            var unfinished = new Violation("a move cannot be finished", "");
            return [loaded, process.TryMove() ? Observation.Of(process.Log!, scenario, disk) : Observation.Of(unfinished)];
        }
        catch (Exception failure)
        {
            return [Observation.Of(Violation.Of(failure))];
        }
    }
}
