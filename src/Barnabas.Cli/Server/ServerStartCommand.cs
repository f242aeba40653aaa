using System.CommandLine;
using System.Runtime.CompilerServices;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Kubernetes;
using Barnabas.Cli.Processes;
using Barnabas.Cli.Restoring;
using Barnabas.Memory;
using Barnabas.Monitoring;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Server;

/// <summary><c>barnabas server start CONFIG</c>: runs a broker until it is asked to stop, then stops it cleanly.</summary>
internal static partial class ServerStartCommand
{
    private const int ExitFailure = 1;

    public static Command Create()
    {
        var arguments = new ServerArguments();
        var command = new Command(
            "start",
            "Starts a broker; an empty data directory is formatted first.\n\nExample:\n  barnabas server start\n"
            + "  barnabas server start --daemon config/server.properties --override log.dirs=/var/lib/barnabas");
        var options = new StartOptions(ServerKind.Broker);
        arguments.AddTo(command);
        command.Add(new Option<bool>(ServerArguments.KubernetesFlag) { Description = "Runs as a pod of the Helm chart, which supplies the configuration." });
        options.AddTo(command);
        command.SetAction((parsed, cancellation) => options.RunAsync(parsed, arguments.File(parsed), stop => RunAsync(arguments, parsed, stop), cancellation));
        return command;
    }

    /// <summary>Whether a failure's message tells the user why the node does not start.</summary>
    public static bool IsRefusal(Exception failure) => failure is ConfigurationException or BrokerStartException or FileNotFoundException;

    private static async Task<int> RunAsync(ServerArguments arguments, ParseResult parsed, CancellationToken cancellation)
    {
        var container = arguments.Container(parsed);
        bool isPod = parsed.GetValue<bool>(ServerArguments.KubernetesFlag);
        using var logging = ConsoleLogging.Create(
            isPod || container is not null ? Environment.GetEnvironmentVariable(ContainerEnvironment.RootLogLevel) : null);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var limit = isPod ? new ShutdownLimit(TimeProvider.System, ShutdownLimit.ExitProcess, stop.Token) : null;
        using var signals = new StopListener(() =>
        {
            stop.Cancel();
            return true;
        });
        BrokerConfiguration? configuration = null;
        try
        {
            PodNode? pod = isPod ? OpenPod(arguments, parsed) : null;
            configuration = pod is null ? Configure(arguments, parsed, logging) : BrokerConfiguration.Parse(pod.Properties);
            BrokerOptions options = arguments.Options(parsed, configuration, logging);
            await using var http = HttpService.Begin(configuration, logging);
            if (pod is not null)
            {
                await http!.PublishAsync(pod.Status);
                options = await pod.PrepareAsync(options, stop.Token);
            }
            else if (arguments.Restore(parsed) is { } wish)
            {
                options = await new RestoreAtStart(options, wish, stop.Token).InContainerAsync();
            }

            await using var watch = pod is null ? null : new PodWatch(pod, options, stop);
            await using var broker = await KafkaBroker.StartAsync(options, stop.Token);
            pod?.Attach(broker, options);
            await using var otlp = configuration.Monitoring.OtlpEndpoint is "" ? null : PushMetrics(broker, logging);
            if (http is not null)
            {
                Console.WriteLine(await http.AttachAsync(broker));
            }

            // Use a single write, so that a script that waits for the first line finds all of them.
            Console.Write(string.Concat(broker.Listeners.Select(static listener => $"{ServerKind.Broker.Ready}{listener}{Environment.NewLine}")));
            if (container is not null)
            {
                // The wording of Apache Kafka's log, for which Testcontainers and many scripts wait.
                Console.WriteLine("Kafka Server started: Transitioning from RECOVERY to RUNNING");
            }

            ServiceManager.TellReady(Environment.GetEnvironmentVariable("NOTIFY_SOCKET"));
            using var trimming = NativeHeap.KeepTrimmed(TimeProvider.System);
            LargeArrays.ReleaseWith(static () => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true));
            await broker.Failed.WaitAsync(stop.Token).ContinueWith(static _ => { }, TaskScheduler.Default);
            await broker.StopAsync();
            return broker.Failed.IsFaulted ? ExitFailure : 0;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The broker was told to stop while it was starting. Everything it had opened is closed again.
            return 0;
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            // Writes the queued log entries, so that the reason is the last line.
            logging.Dispose();
            Console.Error.WriteLine($"barnabas: {failure.Message}");
            if (container is not null && configuration is not null && DeniedData.Explain(configuration) is { } remedy)
            {
                Console.Error.WriteLine($"barnabas: {remedy}");
            }

            return ExitFailure;
        }
    }

    /// <summary>A separate method, so that the exporter's assemblies are loaded only if it is configured.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static IAsyncDisposable PushMetrics(KafkaBroker broker, ILoggerFactory logging) => new OtlpExport(broker, TimeProvider.System, logging.CreateLogger<OtlpExport>());

    private static PodNode OpenPod(ServerArguments arguments, ParseResult parsed)
    {
        arguments.RefuseInPod(parsed);
        return PodNode.OfThisProcess();
    }

    private static BrokerConfiguration Configure(ServerArguments arguments, ParseResult parsed, ILoggerFactory logging)
    {
        EffectiveSettings settings = arguments.Settings(parsed);
        BrokerConfiguration configuration = settings.Configuration;
        var container = arguments.Container(parsed);
        if (arguments.File(parsed) is null && container is null)
        {
            SingleNodeDefaults.RefuseSharedPort(arguments.Overrides(parsed), SharedPorts.OfSystem);
            Console.WriteLine($"No configuration file was named: this is a single broker for this machine, with its data in {string.Join(", ", configuration.LogDirs)}");
        }

        ILogger logger = logging.CreateLogger<DataPlaces>();
        settings.Warnings.ForEach(warning => LogPlace(logger, warning));
        if (arguments.File(parsed) is null
            && container is not null
            && ContainerEnvironment.ValueOf(container, EffectiveSettings.Variable) is { } path
            && settings.Write(path) is { } reason)
        {
            LogSettingsNotWritten(logger, reason);
        }

        return configuration;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    public static partial void LogPlace(ILogger logger, string warning);

    [LoggerMessage(Level = LogLevel.Information, Message = "The effective settings are not written to a file: {Reason}")]
    private static partial void LogSettingsNotWritten(ILogger logger, string reason);
}
