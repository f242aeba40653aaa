using System.Globalization;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>Chooses among the losses of a name. Some deletions are deliberate, so the operator decides unless there is only one. Immutable.</summary>
/// <param name="Run">The command.</param>
/// <param name="Name">The topic.</param>
/// <param name="Confirmation">Whether the command may ask.</param>
internal sealed record LossChoice(Invocation Run, string Name, Confirmation Confirmation)
{
    /// <summary>The loss that the command line names.</summary>
    public required long? Point { get; init; }

    /// <summary>The flags that lead another command to the same backup and cluster, each after a space.</summary>
    public required string Flags { get; init; }

    /// <exception cref="ToolException">Nothing was chosen.</exception>
    public async Task<Loss> ChooseAsync(IReadOnlyList<Loss> losses)
    {
        if (Point is null && losses is [{ IsPassedOver: false, Action: not UndoAction.Copy } only])
        {
            return only;
        }

        long? point = Point;
        string[] list = [.. losses.SelectMany(loss => loss.Findings.Append($"  {CommandFor(loss)}"))];
        string heading = $"The backup has {(losses.Count == 1 ? "an earlier loss" : $"{losses.Count} losses")} of {Name}.";
        bool canAct = losses.Any(static loss => loss.Action != UndoAction.Copy);
        if (point is null && canAct && Run.Context.IsInputTerminal && !Run.Has(Confirmation.Yes))
        {
            string answer = await Confirmation.AskAsync(Run, [heading, .. list], "Which --point should come back? [none]").ConfigureAwait(false);
            point = long.TryParse(answer, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
                ? number
                : throw new ToolException("Nothing was changed.");
        }

        return losses.FirstOrDefault(loss => loss.Before.Round == point) switch
        {
            { Action: UndoAction.Copy } copy => throw new ToolException(
                [$"A restore has put other records at those offsets of {Name}, so these can only come back as a copy:", $"  {CommandFor(copy)}"]),
            { } chosen => chosen,
            null when point is null => throw new ToolException([$"{heading} Nothing was changed. Run the command of the loss that you mean:", .. list]),
            null => throw new ToolException([$"Point {point} precedes no loss of {Name}.", .. list]),
        };
    }

    private string CommandFor(Loss loss) => loss switch
    {
        { Action: not UndoAction.Copy } => $"barnabas undo {Name} --point {loss.Before.Round}{Flags}",
        { IsOfOnePoint: true } => $"barnabas restore --topic {Name} --point {loss.Before.Round} --as {Name}-{loss.Before.Round}{Flags}",
        _ => $"barnabas restore --topic {Name} --since {loss.Before.TimeMs} --as {Name}-{loss.Before.Round}{Flags}",
    };
}
