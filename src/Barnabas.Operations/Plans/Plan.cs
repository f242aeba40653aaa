using System.Text.Json.Serialization;

namespace Barnabas.Operations.Plans;

/// <summary>What an action would do now. The user confirms a plan, and the action then carries its stakes. Immutable.</summary>
/// <param name="Summary">A sentence with the figures.</param>
/// <param name="Stakes">The figures that must not grow.</param>
internal sealed record Plan(string Summary, Stakes Stakes)
{
    public static Plan Harmless => new("", []) { DestroysNow = false };

    /// <summary>The summary as the rest of a sentence about the action, such as "deletes the topic orders"; null if it has no such form.</summary>
    [JsonIgnore]
    public string? Clause { get; private init; }

    /// <summary>False if the action destroys nothing that exists now. The command line then asks no question.</summary>
    [JsonIgnore]
    public bool DestroysNow { get; init; } = true;

    public IReadOnlyList<string> Notes { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Why the action cannot run; null if it can.</summary>
    public string? Refusal { get; init; }

    /// <summary>What the user of the console has to type first; null if a click is enough.</summary>
    public string? Word { get; init; }

    /// <summary>The rows of the dialog's table.</summary>
    public object? Details { get; init; }

    /// <summary>A plan whose summary is made from its <see cref="Clause"/>.</summary>
    public static Plan Of(string clause, Stakes stakes) => new($"This {clause}.", stakes) { Clause = clause };

    /// <exception cref="PlanChangedException">The plan is refused, or has more at stake than the one that was confirmed.</exception>
    public void RequireWithin(Stakes shown)
    {
        if (Refusal is not null || Stakes.Exceed(shown))
        {
            throw new PlanChangedException(this);
        }
    }
}
