namespace Barnabas.Protocol.Java;

/// <summary>What the translation of a pattern has learned about one of its capturing groups.</summary>
internal sealed class CaptureGroup(string? name)
{
    public string? Name => name;

    public bool IsClosed { get; set; }

    /// <summary>The group is in an alternative or under a quantifier, so a match need not pass through it exactly once.</summary>
    public bool IsOptional { get; set; }

    /// <summary>
    /// The group has a fixed length and a quantifier of its own. Java sets such a group last, and so overwrites later iterations of an enclosing loop.
    /// </summary>
    public bool IsFixedLoop { get; set; }

    /// <summary>
    /// Java does not undo the capture when it backtracks: in a lookaround, an atomic group, a possessive loop, or inside a loop of fixed length.
    /// </summary>
    public bool SurvivesBacktracking { get; set; }

    /// <summary>Throws if the group may have a different value in .NET than in Java. That matters only if something refers to the group.</summary>
    /// <exception cref="FormatException">The value may differ.</exception>
    public void RequireExactValue(int number)
    {
        if (IsOptional && SurvivesBacktracking)
        {
            throw PatternScanner.Unsupported($"a reference to group {number}, a capture inside a lookaround, an atomic group or a repeated group");
        }
    }
}
