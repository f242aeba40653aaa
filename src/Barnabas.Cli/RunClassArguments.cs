using Barnabas.Cli.Processes;
using Barnabas.Tools.Running;

namespace Barnabas.Cli;

/// <summary>The flags that <c>kafka-run-class.sh</c> takes before the name of the class. Immutable.</summary>
/// <param name="IsDaemon">Whether the class runs in the background.</param>
/// <param name="Name">The name of its log there, without the extension.</param>
/// <param name="Rest">The name of the class, and its arguments.</param>
internal sealed record RunClassArguments(bool IsDaemon, string Name, string[] Rest)
{
    public static RunClassArguments Parse(string[] arguments)
    {
        var parsed = new RunClassArguments(IsDaemon: false, "kafkaServer", arguments);
        while (true)
        {
            switch (parsed.Rest)
            {
                case ["-daemon", .. var rest]:
                    parsed = parsed with { IsDaemon = true, Rest = rest };
                    break;
                case ["-name", var name, .. var rest]:
                    parsed = parsed with { Name = name, Rest = rest };
                    break;
                // The log of Java's garbage collector.
                case ["-loggc", .. var rest]:
                    parsed = parsed with { Rest = rest };
                    break;
                default:
                    return parsed;
            }
        }
    }

    /// <summary>Starts a command of this executable in the background, and returns the exit code at once.</summary>
    public int StartDaemon(string[] command)
    {
        try
        {
            Daemon.Start(command, Path.Combine(Daemon.LogDirectory, $"{Name}.out")).Dispose();
            return 0;
        }
        catch (ToolException failure)
        {
            Console.Error.WriteLine($"barnabas: {failure.Message}");
            return 1;
        }
    }
}
