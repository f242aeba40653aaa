using System.CommandLine;
using System.Text;
using Barnabas.Operations.Plans;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.Running;

/// <summary>Asks before a verb destroys something. Immutable.</summary>
internal sealed class Confirmation(Connection connection)
{
    public Option<bool> Yes { get; } = Flags.Switch("--yes", "Does not ask. Needed without a terminal.").Or("-y");

    /// <param name="run">The run.</param>
    /// <param name="loss">Continues "This", such as "deletes the topic orders".</param>
    /// <param name="place">Where that happens, unless it is the connection's cluster.</param>
    /// <exception cref="ToolException">The user has not agreed.</exception>
    public async Task RequireAsync(Invocation run, string loss, string? place = null)
    {
        if (run.Has(Yes))
        {
            return;
        }

        string sentence = $"On {place ?? connection.NameOf(run.Parsed)}, this {loss}";
        if (!run.Context.IsInputTerminal)
        {
            throw new ToolException($"{sentence}: add {Yes.Name} to go on.");
        }

        if (await AskAsync(run, [$"{sentence}."], "Go on? [y/N]").ConfigureAwait(false) is not ("Y" or "YES"))
        {
            throw new ToolException("Nothing was changed.");
        }
    }

    /// <summary>Asks about a plan that has a clause, and again whenever the action finds more at stake.</summary>
    /// <param name="run">The run.</param>
    /// <param name="planning">Not called with <c>--yes</c>.</param>
    /// <param name="action">Gets the confirmed stakes, or null if no question was asked.</param>
    public async Task RunAsync(Invocation run, Func<Task<Plan>> planning, Func<Stakes?, Task> action)
    {
        Plan plan = run.Has(Yes) ? Plan.Harmless : await planning().ConfigureAwait(false);
        while (plan.DestroysNow)
        {
            if (plan.Refusal is { } refusal)
            {
                throw new ToolException(refusal);
            }

            foreach (string warning in plan.Warnings)
            {
                run.Context.Error.WriteLine(warning);
            }

            await RequireAsync(run, plan.Clause!).ConfigureAwait(false);
            try
            {
                await action(plan.Stakes).ConfigureAwait(false);
                return;
            }
            catch (PlanChangedException changed)
            {
                plan = changed.Plan;
            }
        }

        await action(null).ConfigureAwait(false);
    }

    /// <summary>Asks the person at the terminal, and returns the answer in upper case.</summary>
    public static async Task<string> AskAsync(Invocation run, IEnumerable<string> explanation, string question)
    {
        // The preview is still in the buffer of standard output.
        await run.Out.FlushAsync(run.Cancellation).ConfigureAwait(false);
        run.Context.Error.WriteLines(explanation);
        run.Context.Error.Write($"{question} ");
        string answer = await Task.Run(() => ReadLine(run.Context.Input), run.Cancellation)
            .WaitAsync(run.Cancellation).ConfigureAwait(false);
        return answer.Trim().ToUpperInvariant();
    }

    /// <summary>Has no buffer, which could take the answer to the next question.</summary>
    private static string ReadLine(Stream keyboard)
    {
        var line = new StringBuilder();
        while (keyboard.ReadByte() is not (-1 or '\n') and var next)
        {
            line.Append((char)next);
        }

        return line.ToString();
    }
}
