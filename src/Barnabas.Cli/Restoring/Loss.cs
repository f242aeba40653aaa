using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;

namespace Barnabas.Cli.Restoring;

internal enum UndoAction
{
    /// <summary>A limit was lowered, but has deleted nothing yet.</summary>
    SetLimits,

    Restore,

    /// <summary>The present topic begins with older records, or has some of these. So they can only go into another topic.</summary>
    Copy,
}

/// <summary>One thing that <c>barnabas undo</c> can bring back. Immutable.</summary>
/// <param name="Action">How it comes back.</param>
/// <param name="Mark">The records to restore, or the point that has the earlier limits.</param>
/// <param name="Before">The last restore point before the loss, whose number identifies the loss.</param>
/// <param name="Findings">A sentence for each mistake.</param>
internal sealed record Loss(UndoAction Action, RestoreMark Mark, KeptPoint Before, IReadOnlyList<string> Findings)
{
    /// <summary>Whether a restore has passed over these records, perhaps deliberately, or may have brought them back.</summary>
    public bool IsPassedOver { get; init; }

    /// <summary>Whether the records are all in the point <see cref="Before"/>. Otherwise later points have some too.</summary>
    public bool IsOfOnePoint { get; init; }
}
