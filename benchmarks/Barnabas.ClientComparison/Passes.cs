namespace Barnabas.ClientComparison;

/// <summary>
/// Repeats a measurement until the process is warm. The runtime optimizes hot code in the background for several
/// seconds, and a fixed warm-up would leave that work, and the slower code, in the figures.
/// </summary>
internal sealed class Passes
{
    private const int MaxPasses = 8;

    private readonly List<Dictionary<string, double>> _results = [];

    public bool IsDone { get; private set; }

    /// <summary>The figures of the last pass, and what a record cost in the first.</summary>
    public Dictionary<string, double> Result => new(_results[^1]) { ["CPU per record in the first pass, µs"] = _results[0][Figures.Cpu] };

    public void Add(Figures pass, Dictionary<string, double> result)
    {
        _results.Add(result);
        IsDone = pass.IsWarm || _results.Count == MaxPasses;
    }
}
