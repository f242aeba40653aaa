using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Restoring;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Server;

/// <summary>The arguments that give the broker commands their configuration. Created for one command.</summary>
internal sealed class ServerArguments
{
    public const string KubernetesFlag = "--kubernetes";

    private readonly Argument<FileInfo?> _file = new("config")
    {
        Description = "The broker's configuration: a server.properties file with Kafka's keys. Without it, a single broker for this machine.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string[]> _overrides = new("--override")
    {
        Description = "A key=value that overrides the file; may be given several times.",
        HelpName = "key=value",
        AllowMultipleArgumentsPerToken = false,
    };

    private readonly Option<bool> _container = new("--container")
    {
        Description = "Takes the configuration as Apache Kafka's container image does: from KAFKA_... variables, and from /mnt/shared/config/server.properties.",
    };

    public void AddTo(Command command)
    {
        command.Add(_file);
        command.Add(_overrides);
        command.Add(_container);
    }

    /// <exception cref="ConfigurationException">The command line has settings, which a pod takes only from its chart.</exception>
    public void RefuseInPod(ParseResult parsed)
    {
        if (File(parsed) is not null || parsed.GetValue(_container) || Overrides(parsed).Length > 0)
        {
            throw new ConfigurationException($"{KubernetesFlag} takes no file, --container or --override. Use config in the chart's values.");
        }
    }

    public string? File(ParseResult parsed) => parsed.GetValue(_file)?.FullName;

    public string[] Overrides(ParseResult parsed) => parsed.GetValue(_overrides) ?? [];

    /// <summary>The environment variables of the container; null unless the process was told that it runs in one.</summary>
    public Dictionary<string, string>? Container(ParseResult parsed) =>
        parsed.GetValue(_container) ? ContainerEnvironment.OfThisProcess() : null;

    /// <inheritdoc cref="ServerProperties.Read"/>
    public Dictionary<string, string> Properties(ParseResult parsed) => ServerProperties.Read(File(parsed), Overrides(parsed), Container(parsed));

    /// <exception cref="ConfigurationException">The node must not start with these settings.</exception>
    public EffectiveSettings Settings(ParseResult parsed) => new(File(parsed), Overrides(parsed), Container(parsed));

    /// <summary>The options with which the node starts, unless a pod or a restore changes them.</summary>
    public BrokerOptions Options(ParseResult parsed, BrokerConfiguration configuration, ILoggerFactory logging)
    {
        var container = Container(parsed);
        return new BrokerOptions
        {
            Configuration = configuration,
            Logging = logging,
            ClusterId = container is null ? null : ContainerEnvironment.ValueOf(container, ContainerEnvironment.ClusterId),
            DefaultClusterId = container is null ? null : ContainerEnvironment.DefaultClusterId(container),
            HasConfigurationFile = File(parsed) is not null || (container is not null && ServerProperties.HasMountedFile()),
        };
    }

    /// <summary>The restore that a container's variable asks for; null if there is none.</summary>
    public RestoreAs? Restore(ParseResult parsed) =>
        Container(parsed) is { } container && ContainerEnvironment.ValueOf(container, ContainerEnvironment.RestoreAs) is { } wish
            ? RestoreAs.Parse(wish)
            : null;
}
