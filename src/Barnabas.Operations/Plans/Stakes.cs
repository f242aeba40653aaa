namespace Barnabas.Operations.Plans;

/// <summary>How much of each kind an action destroys or repeats. A kind that is missing counts as 0.</summary>
internal sealed class Stakes : Dictionary<string, long>
{
    private const string Arrivals = "arrivals";

    /// <summary>Whether the action also takes whatever arrives until it runs.</summary>
    public bool IncludesArrivals => ContainsKey(Arrivals);

    /// <summary>For a figure that producers raise. Once it has grown, no fixed figure could ever be confirmed.</summary>
    public static Stakes OfGrowing(string kind, long? amount, Stakes? shown, bool isGrowing = false) =>
        amount is not { } known || isGrowing || shown?.IncludesArrivals == true || known > shown?.GetValueOrDefault(kind, long.MaxValue)
            ? new Stakes { [Arrivals] = 1 }
            : new Stakes { [kind] = known };

    public bool Exceed(Stakes shown) => this.Any(stake => stake.Value > shown.GetValueOrDefault(stake.Key));
}
