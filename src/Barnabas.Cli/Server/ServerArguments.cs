using System.CommandLine;

namespace Barnabas.Cli.Server;

/// <summary>The arguments that give the broker commands their configuration. Created for one command.</summary>
internal sealed class ServerArguments
{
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

    public bool HasAny(ParseResult parsed) => File(parsed) is not null || parsed.GetValue(_container) || parsed.GetValue(_overrides) is [_, ..];

    public string? File(ParseResult parsed) => parsed.GetValue(_file)?.FullName;

    public string[] Overrides(ParseResult parsed) => parsed.GetValue(_overrides) ?? [];

    /// <summary>The environment variables of the container; null unless the process was told that it runs in one.</summary>
    public Dictionary<string, string>? Container(ParseResult parsed) =>
        parsed.GetValue(_container) ? ContainerEnvironment.OfThisProcess() : null;

    /// <inheritdoc cref="ServerProperties.Read"/>
    public Dictionary<string, string> Properties(ParseResult parsed) => ServerProperties.Read(File(parsed), Overrides(parsed), Container(parsed));
}
