using System.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Processes;

/// <summary><c>--daemon</c> of a start command: runs the same command in the background, and reports how its start went. Made for one command.</summary>
internal sealed class DaemonOption(ServerKind kind)
{
    /// <summary>A recovery or an import can take longer, and so can the wait for a quorum whose other nodes the same script starts next.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(15);

    public Option<bool> Option { get; } = new(Daemon.Flags[0], Daemon.Flags[1])
    {
        Description = $"Runs it in the background, and returns when it is ready. It logs to {kind.LogName}, in the directory LOG_DIR if that is set.",
        Arity = ArgumentArity.Zero,
    };

    public bool IsSet(ParseResult parsed) => parsed.GetValue(Option);

    public async Task<int> StartAsync(ParseResult parsed, CancellationToken cancellation)
    {
        string log = Path.Combine(Daemon.LogDirectory, kind.LogName);
        try
        {
            using var daemon = Daemon.Start([.. parsed.Tokens.Select(static token => token.Value).Where(static word => !Daemon.Flags.Contains(word))], log);
            var state = await daemon.WaitAsync(kind, StartTimeout, TimeProvider.System, cancellation);
            if (state == DaemonState.Exited)
            {
                Console.Error.WriteLine($"The {kind.Name} did not start; its log is {log}");
                Console.Error.WriteLine(daemon.Failure);
                return 1;
            }

            if (state == DaemonState.Starting)
            {
                Console.Error.WriteLine($"The server is still starting; its log is {log}");
                return 0;
            }

            foreach (string line in daemon.Lines)
            {
                Console.WriteLine(line);
            }

            Console.WriteLine($"It runs in the background as process {daemon.Id}; its log is {log}");
            return 0;
        }
        catch (ToolException failure)
        {
            Console.Error.WriteLine($"barnabas: {failure.Message}");
            return 1;
        }
    }
}
