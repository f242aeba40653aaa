using System.CommandLine;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Running;

/// <summary>Asks before a verb destroys something. Immutable.</summary>
internal sealed class Confirmation(Connection connection)
{
    public Option<bool> Yes { get; } = Flags.Switch("--yes", "Does not ask. Needed without a terminal.").Or("-y");

    /// <param name="run">The run.</param>
    /// <param name="loss">Continues "This", such as "deletes the topic orders".</param>
    /// <exception cref="ToolException">The user has not agreed.</exception>
    public async Task RequireAsync(Invocation run, string loss)
    {
        if (run.Has(Yes))
        {
            return;
        }

        string sentence = $"On {connection.NameOf(run.Parsed)}, this {loss}";
        if (!run.Context.IsInputTerminal)
        {
            throw new ToolException($"{sentence}: add {Yes.Name} to go on.");
        }

        run.Context.Error.WriteLine($"{sentence}.");
        run.Context.Error.Write("Go on? [y/N] ");
        using var keyboard = new StreamReader(run.Context.Input, leaveOpen: true);
        string? answer = await Task.Run(keyboard.ReadLine, run.Cancellation).WaitAsync(run.Cancellation).ConfigureAwait(false);
        if (answer?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
        {
            throw new ToolException("Nothing was changed.");
        }
    }
}
