using System.CommandLine;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary><c>barnabas schemas</c>: the subjects of a schema registry, ours or any other with Confluent's API.</summary>
internal sealed class SchemasTool : Tool
{
    internal override string Name => "schemas";

    internal override string Summary => "Lists, registers, checks and deletes the schemas of a schema registry.";

    internal override string[] Examples =>
    [
        "list",
        "register orders-value --file order.avsc",
        "get orders-value --schema-registry http://localhost:9080",
    ];

    internal override IEnumerable<Option> Options => [Url, .. Connection.All, CommandProperties];

    internal override IEnumerable<Tool> Subtools =>
    [
        new ListSubjectsTool(this), new GetSchemaTool(this), new RegisterSchemaTool(this), new CheckSchemaTool(this), new DiffSchemasTool(this),
        new DeleteSubjectTool(this), SubjectSettingTool.Level(this), SubjectSettingTool.Mode(this),
    ];

    /// <summary>The registry as messages name it, once a command runs.</summary>
    internal string? Place { get; private set; }

    internal Connection Connection => field ??= new Connection
    {
        HasDefaults = true,
        ReportsResult = true,
        CommandConfig = CommandConfig,
        Registry = Url,
        OnlyReads = parsed => !IsChange(parsed) || (parsed.Has(Url) && !parsed.Has(Connection.Profile)),
    };

    private Option<string?> Url { get; } = Flags
        .Text("--url", "url", "The schema registry, or several URLs separated by commas (default: the cluster's).")
        .Or("--schema-registry");

    private Option<string?> CommandConfig { get; } =
        Flags.Text("--command-config", "file", "A file with schema.registry.url, basic.auth.user.info and similar properties.");

    private Option<string[]> CommandProperties { get; } = Flags.Texts("--command-property", "key=value", "Such a property; it overrides the file.");

    internal override Task<int> RunAsync(Invocation run) =>
        throw new UsageException($"Specify a command: {string.Join(", ", Subtools.Select(static tool => tool.Name))}.");

    internal async Task<int> RunAsync(Invocation run, Func<RegistryClient, Task<int>> command)
    {
        var own = run.Get(CommandConfig) is { } file ? ClientSettings.Load(CommandConfig.Name, file) : [];
        Override(own, run);
        bool namesUrl = own.ContainsKey(ToolRegistry.UrlKey);

        // The current profile serves a URL that is given directly only if that is the profile's own registry.
        bool usesConnection = run.Has(Connection.Profile) || !namesUrl
            || (run.Has(Url) && !run.Has(CommandConfig) && Connection.PropertiesOf(run.Parsed).ContainsKey(ToolRegistry.UrlKey));
        var properties = usesConnection ? Connection.PropertiesOf(run.Parsed) : own;
        if (Connection.IsOtherRegistry(own.GetValueOrDefault(ToolRegistry.UrlKey), properties))
        {
            properties = own;
        }

        Override(properties, run);
        using ToolRegistry registry = properties.ContainsKey(ToolRegistry.UrlKey)
            ? new ToolRegistry(ToolRegistry.Connect(properties, null, properties, run.Context.Time))
            : await DiscoverAsync(run).ConfigureAwait(false);
        if (IsChange(run.Parsed))
        {
            Place = "the schema registry " + (namesUrl ? $"at {registry.Address}" : $"of {Connection.NameOf(run.Parsed)}");
            run.Context.Error.WriteLine($"Using {Place}.");
        }

        return await ToolRegistry.ReportingAsync(() => command(registry.Client)).ConfigureAwait(false);
    }

    private static bool IsChange(ParseResult parsed) => parsed.CommandResult.Command.Name is "register" or "delete"
        || parsed.CommandResult.Command.Options.Any(flag => flag.Name is "--set" or "--reset" && parsed.Has(flag));

    private void Override(Dictionary<string, string> properties, Invocation run)
    {
        foreach (var (key, value) in ClientSettings.Parse(CommandProperties.Name, run.All(CommandProperties)))
        {
            properties[key] = value;
        }

        if (run.Get(Url) is { } url)
        {
            properties[ToolRegistry.UrlKey] = url;
        }
    }

    private async Task<ToolRegistry> DiscoverAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        return await LocalRegistry.FindAsync(run, admin).ConfigureAwait(false) ?? throw new UsageException(
            $"The schema registry of {Connection.NameOf(run.Parsed)} is unknown: add {Url.Name}, "
            + $"or save {ToolRegistry.UrlKey} in the profile.");
    }
}
