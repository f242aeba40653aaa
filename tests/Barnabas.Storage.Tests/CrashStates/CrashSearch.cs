namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>
/// Runs every sequence of a scenario's operations, breadth first, and judges every state that a power cut after any of their steps can leave. A sequence is not
/// continued if it ends in a state that was seen before, or in a violation.
/// </summary>
internal sealed class CrashSearch(Scenario scenario, CrashSearch.Depths depths)
{
    private readonly Recoveries _recoveries = new(scenario);
    private readonly HashSet<ulong> _seen = [];

    /// <summary>The shortest sequences come first.</summary>
    public List<Finding> Findings { get; } = [];

    public HashSet<StepKind> StepKinds { get; } = [];

    public int Sequences { get; private set; }

    public int Faults { get; private set; }

    public int CrashStates => _recoveries.Count;

    public void Run()
    {
        List<Operation[]> sequences = [[]];
        _seen.Add(new Machine(scenario).Hash());
        for (int depth = 1; depth <= depths.Operations; depth++)
        {
            sequences = [.. sequences.SelectMany(sequence => scenario.Operations.Select(next => (Operation[])[.. sequence, next])).Where(Explore)];
        }
    }

    private static IEnumerable<Fault> FaultsAt(CrashDisk.Step step, int number)
    {
        yield return new Fault(FaultKind.Kill, number);
        yield return new Fault(FaultKind.IoError, number);
        if (step.NeedsSpace)
        {
            yield return new Fault(FaultKind.NoSpace, number);
        }
        else if (step.Kind == StepKind.Write && Path.GetFileName(step.Path).StartsWith("journal-", StringComparison.Ordinal))
        {
            yield return new Fault(FaultKind.NoSpaceOnce, number);
        }
    }

    /// <summary>Checks the last operation of a sequence. Returns whether the sequence is worth continuing.</summary>
    private bool Explore(Operation[] sequence)
    {
        Sequences++;
        Machine machine = Before(sequence);
        List<Machine.Moment> moments = [];
        machine.Run(sequence[^1], moments: moments);
        StepKinds.UnionWith(machine.Steps.Select(static step => step.Kind));
        if (!Holds(machine, moments, string.Join(", ", sequence), crashesAgain: sequence.Length <= depths.CrashesInRecovery))
        {
            return false;
        }

        for (int i = 0; sequence.Length <= depths.Faults && i < machine.Steps.Count; i++)
        {
            foreach (Fault fault in FaultsAt(machine.Steps[i], i + 1))
            {
                Explore(sequence, fault, machine.Steps[i]);
            }
        }

        return _seen.Add(machine.Hash());
    }

    /// <summary>Lets the last operation fail. The broker then starts again or retries, and must still keep what it flushes.</summary>
    private void Explore(Operation[] sequence, Fault fault, CrashDisk.Step step)
    {
        Faults++;
        Machine machine = Before(sequence);
        List<Machine.Moment> moments = [];
        machine.Run(sequence[^1], fault, moments);
        string text = $"{string.Join(", ", sequence)}[{fault.Kind} at {fault.Step}: {step}]";
        if (!Holds(machine, moments, text, crashesAgain: false) || (machine.IsUp && !_seen.Add(machine.Hash())))
        {
            return;
        }

        foreach (Operation next in (Operation[])[machine.IsUp ? Operation.Background : Operation.Kill, Operation.Flush, Operation.Follow, Operation.Flush, Operation.Checkpoint])
        {
            moments.Clear();
            machine.Run(next, moments: moments);
            text += $", {next}";
            if (!Holds(machine, moments[^1..], text, crashesAgain: false))
            {
                return;
            }
        }
    }

    private Machine Before(Operation[] sequence)
    {
        var machine = new Machine(scenario);
        foreach (Operation operation in sequence[..^1])
        {
            machine.Run(operation);
        }

        return machine;
    }

    private bool Holds(Machine machine, List<Machine.Moment> moments, string sequence, bool crashesAgain)
    {
        if (machine.Violation is not null)
        {
            Findings.Add(new Finding(sequence, machine.Violation, new Lazy<string>("")));
            return false;
        }

        foreach (Machine.Moment moment in moments)
        {
            foreach (Observation seen in _recoveries.After(moment.Disk, crashesAgain))
            {
                if (moment.Ledger.Judge(seen) is { } violation)
                {
                    var crash = new Lazy<string>(() => $"a power cut after {moment.After} leaves {_recoveries.Explain(moment.Disk, crashesAgain, seen)}");
                    Findings.Add(new Finding(sequence, violation, crash));
                    return false;
                }
            }
        }

        return true;
    }

    /// <summary>How long the sequences get.</summary>
    /// <param name="Operations">The longest sequences.</param>
    /// <param name="Faults">The longest sequences whose last operation also meets each fault at each step.</param>
    /// <param name="CrashesInRecovery">The longest sequences after which the power also fails at each step of each recovery.</param>
    internal sealed record Depths(int Operations, int Faults, int CrashesInRecovery);
}
