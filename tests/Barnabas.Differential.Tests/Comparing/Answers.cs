namespace Barnabas.Differential.Tests.Comparing;

/// <summary>What a node answered in one case: the lines of a <see cref="Wire.Transcript"/> for each variant.</summary>
internal sealed class Answers
{
    public OrderedDictionary<Variant, IReadOnlyList<KeyValuePair<string, string>>> Variants { get; } = [];

    /// <summary>The <see cref="Wire.RequestDigest"/> of the case.</summary>
    public string Requests { get; set; } = "";

    /// <summary>Empty for a variant without answers.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> this[Variant variant]
    {
        get => Variants.GetValueOrDefault(variant, []);
        set => Variants.Add(variant, value);
    }
}
