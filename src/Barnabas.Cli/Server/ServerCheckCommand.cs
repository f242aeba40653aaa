using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Kubernetes;
using Barnabas.Cli.Processes;
using Barnabas.Cli.Restoring;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Server;

/// <summary><c>barnabas server check CONFIG</c>: says whether <c>server start</c> would refuse the same arguments.</summary>
internal static class ServerCheckCommand
{
    private const string WindowsServiceFlag = "--windows-service";

    public static Command Create()
    {
        var arguments = new ServerArguments();
        var command = new Command(
            "check",
            "Runs the checks of a start that need no network, and changes nothing; the node may be running. The exit code is 0 if they pass."
            + "\n\nExample:\n  barnabas server check config/server.properties");
        arguments.AddTo(command);
        command.Add(new Option<bool>(ServerArguments.KubernetesFlag) { Description = "Checks the pod of the Helm chart in which it runs." });
        command.Add(new Option<bool>(Daemon.Flags[0], Daemon.Flags[1])
        {
            Description = "Has no effect, so that the command takes all arguments of a start.",
            Arity = ArgumentArity.Zero,
        });
        command.Add(new Option<bool>(WindowsServiceFlag)
        {
            Description = "Resolves relative paths against the directory of the configuration file, as a Windows service does.",
            Arity = ArgumentArity.Zero,
        });
        command.SetAction((parsed, _) => RunAsync(arguments, parsed));
        return command;
    }

    /// <summary>The checks of the HTTP port and of the broker, for every command that asks whether a node would start.</summary>
    /// <exception cref="BrokerStartException">The node would not start.</exception>
    /// <exception cref="ConfigurationException">The node would not start.</exception>
    public static async Task CheckAsync(BrokerOptions options, bool readsDirectories)
    {
        HttpService.Check(options.Configuration, options.Logging);
        await new StartCheck(options) { ReadsDirectories = readsDirectories }.RunAsync();
        if (readsDirectories)
        {
            DeniedData.Refuse(options.Configuration);
        }
    }

    private static async Task<int> RunAsync(ServerArguments arguments, ParseResult parsed)
    {
        try
        {
            // Disposing writes the queued warnings, so that the verdict is the last line.
            using ILoggerFactory logging = ConsoleLogging.Create("WARN");
            await (parsed.GetValue<bool>(ServerArguments.KubernetesFlag)
                ? CheckPodAsync(arguments, parsed, logging)
                : CheckNodeAsync(arguments, parsed, logging));
        }
        catch (Exception failure) when (ServerStartCommand.IsRefusal(failure) || failure is ToolException)
        {
            Console.Error.WriteLine($"barnabas: {failure.Message}");
            return 1;
        }

        Console.WriteLine("The node passes all checks of a start that need no network.");
        return 0;
    }

    private static async Task CheckNodeAsync(ServerArguments arguments, ParseResult parsed, ILoggerFactory logging)
    {
        if (parsed.GetValue<bool>(WindowsServiceFlag) && arguments.File(parsed) is { } file && File.Exists(file))
        {
            Directory.SetCurrentDirectory(Path.GetDirectoryName(file)!);
        }

        EffectiveSettings settings = arguments.Settings(parsed);
        ILogger logger = logging.CreateLogger<DataPlaces>();
        settings.Warnings.ForEach(warning => ServerStartCommand.LogPlace(logger, warning));
        BrokerOptions options = arguments.Options(parsed, settings.Configuration, logging);
        RestoreAs? wish = arguments.Restore(parsed);
        await CheckAsync(wish?.ApplyTo(options) ?? options, readsDirectories: wish is null || !RestoreAtStart.LacksData(options.Configuration));
    }

    private static async Task CheckPodAsync(ServerArguments arguments, ParseResult parsed, ILoggerFactory logging)
    {
        arguments.RefuseInPod(parsed);
        var files = new PodFiles();
        var configuration = BrokerConfiguration.Parse(PodProperties.OfPod(files.ReadRelease(), files, Environment.GetEnvironmentVariable));

        // A pod formats or restores an empty volume by itself.
        await CheckAsync(arguments.Options(parsed, configuration, logging), readsDirectories: !RestoreAtStart.LacksData(configuration));
    }
}
