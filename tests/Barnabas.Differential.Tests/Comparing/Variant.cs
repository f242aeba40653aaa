namespace Barnabas.Differential.Tests.Comparing;

/// <summary>One of the ways in which a case is played.</summary>
/// <param name="Version">The version of the API, or the level of a conversation.</param>
/// <param name="Label">What else sets it apart, such as the account.</param>
internal readonly record struct Variant(int Version, string Label = "")
{
    public override string ToString() => $"v{Version} {Label}".TrimEnd();
}
