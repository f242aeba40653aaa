using System.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Processes;

/// <summary><c>barnabas server stop</c> and <c>barnabas zookeeper stop</c>: stop servers of this user. Created for one command.</summary>
internal sealed class StopCommand(ServerKind kind)
{
    private readonly Argument<string?> _file = new("config")
    {
        Description = "Stops only the server that was started with this configuration file.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<bool> _noConfig = new("--no-config")
    {
        Description = "Stops only brokers that were started without a configuration file.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<string?> _nodeId = new("--node-id") { Description = "Stops only brokers with this node.id.", HelpName = "id" };

    private readonly Option<string?> _roles = new("--process-role") { Description = "Stops only nodes with exactly these process.roles.", HelpName = "roles" };

    private readonly Option<string> _signal = new("--signal")
    {
        Description = "TERM stops cleanly, KILL at once. Linux and macOS also take the names of other signals.",
        HelpName = "name",
        DefaultValueFactory = static _ => StopSignal.Terminate,
    };

    private readonly Option<bool> _noWait = new("--no-wait") { Description = "Returns without waiting for the servers to exit.", Arity = ArgumentArity.Zero };

    public Command Create()
    {
        string example = $"barnabas {kind.Command} stop config/{kind.Command}.properties";
        var command = new Command("stop", $"Stops every {kind.Name} of this user, or the chosen ones, and waits for the exit.\n\nExample:\n  {example}")
        {
            _file, _signal, _noWait,
        };
        if (kind == ServerKind.Broker)
        {
            command.Add(_noConfig);
            command.Add(_nodeId);
            command.Add(_roles);
        }

        // Otherwise a misspelt flag would be taken for the file.
        _file.Validators.Add(static result =>
        {
            if (result.Tokens is [{ Value: "" or ['-', ..] } token])
            {
                result.AddError($"'{token.Value}' is neither a flag nor a configuration file.");
            }
        });
        command.SetAction(RunAsync);
        return command;
    }

    private static bool Matches(ServerProcess server, string key, string? wanted) =>
        wanted is null || server.Setting(key)?.Replace(" ", "", StringComparison.Ordinal) == wanted;

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var servers = Choose(parsed);
        if (servers.Length == 0)
        {
            Console.Error.WriteLine(kind.NoneRuns);
            return 1;
        }

        string signal = parsed.GetRequiredValue(_signal).ToUpperInvariant();
        List<ServerProcess> signalled = [];
        foreach (var server in servers)
        {
            Console.WriteLine($"Stopping the {kind.Name} with process number {server.Id} ({server.File ?? "no configuration file"})");
            try
            {
                StopSignal.Send(server, signal);
                signalled.Add(server);
            }
            catch (ToolException failure)
            {
                Console.Error.WriteLine($"barnabas: {failure.Message}");
            }
        }

        if (!parsed.GetValue(_noWait) && await StopSignal.WaitForExitAsync(signalled, TimeProvider.System, cancellation) is { } running)
        {
            double seconds = StopSignal.ExitTimeout.TotalSeconds;
            Console.Error.WriteLine($"barnabas: Process {running.Id} has not exited within {seconds} s. See its log, or use --signal KILL.");
            return 1;
        }

        return signalled.Count == servers.Length ? 0 : 1;
    }

    private ServerProcess[] Choose(ParseResult parsed)
    {
        string? file = parsed.GetValue(_file), nodeId = parsed.GetValue(_nodeId), roles = parsed.GetValue(_roles);
        if (nodeId is not null && roles is not null)
        {
            Console.WriteLine("When both node-id and process-role are provided, the value for node-id will take precedence");
            roles = null;
        }

        var servers = ProcessTable.OfThisMachine.All().Where(server => server.File is null || !parsed.GetValue(_noConfig));
        return [.. servers.Where(server =>
            server.Kind == kind && (file is null || server.HasFile(file)) && Matches(server, "node.id", nodeId) && Matches(server, "process.roles", roles))];
    }
}
