using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Cli;
using Barnabas.Client.Configuration;
using Barnabas.Tools.Running;

namespace Barnabas.Architecture.Tests.Releases;

/// <summary>Scripts and configuration files keep working: what the last release took is taken today, and means the same.</summary>
public sealed class SettingTests
{
    [Fact]
    public void Every_command_and_flag_is_there_and_takes_the_same_values()
    {
        RootCommand root = CommandCatalog.Root(new ToolContext(Stream.Null, Stream.Null, TextWriter.Null));
        IEnumerable<string> scripts = Directory.GetFiles(Path.Combine(Repository.Root, "bin"), "kafka-*").Select(path => $"bin/{Path.GetFileName(path)}");
        Released.CompareLines("flags.txt", [.. FlagsOf(root, "barnabas"), .. scripts]);
    }

    [Fact]
    public void Every_configuration_key_of_the_broker_has_the_same_type_and_default() => Released.CompareLines(
        "broker-keys.txt",
        [.. from table in new[] { ConfigTable.Broker, ConfigTable.Topic, ConfigTable.Group }
            from key in table.Definitions
            from line in LinesOf(table.Scope, key.Name, key.Type, key.DefaultText, key.Status == ConfigStatus.ActedOn)
            select line]);

    [Fact]
    public void Every_configuration_key_of_the_clients_has_the_same_type_and_default() => Released.CompareLines(
        "client-keys.txt",
        [.. from client in new[] { ClientKind.Producer, ClientKind.Consumer, ClientKind.Admin }
            from key in ClientKeys.Of(client)
            from line in LinesOf(client, key.Name, key.Type, key.DefaultOf(client), key.Support == KeySupport.ActedOn)
            select line]);

    private static IEnumerable<string> LinesOf(object owner, string key, object type, string? standard, bool isActedOn)
    {
        yield return $"{owner} {key}: {type}, {(standard is null ? "no default" : $"default '{standard}'")}";
        if (isActedOn)
        {
            yield return $"{owner} {key}: acted on";
        }
    }

    private static IEnumerable<string> FlagsOf(Command command, string path) =>
    [
        path,
        .. command.Arguments.Select((argument, index) => $"{path} argument {index + 1}: {Values(argument.Arity)}"),

        // An argument that has become optional or repeatable still takes all that it took.
        .. from one in command.Arguments.Index()
           from narrower in new[] { ArgumentArity.ExactlyOne, ArgumentArity.ZeroOrOne }
           where one.Item.Arity.MinimumNumberOfValues == 0 && !one.Item.Arity.Equals(narrower)
           select $"{path} argument {one.Index + 1}: {Values(narrower)}",
        .. from option in command.Options
           from name in option.Aliases.Prepend(option.Name)
           select $"{path} {name}: {Values(option.Arity)}{(option.Required ? ", required" : "")}",
        .. command.Subcommands.SelectMany(part => FlagsOf(part, $"{path} {part.Name}")),
    ];

    private static string Values(ArgumentArity arity) => (arity.MinimumNumberOfValues, arity.MaximumNumberOfValues) switch
    {
        (_, 0) => "no value",
        (0, 1) => "a value or none",
        (1, 1) => "a value",
        (0, _) => "any number of values",
        _ => "values",
    };
}
