using System.CommandLine;
using System.Text.Json.Nodes;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary><c>barnabas schemas level</c> and <c>mode</c>: a setting of the registry, which a subject may override.</summary>
internal sealed class SubjectSettingTool : SchemasSubtool
{
    private readonly Setting _setting;

    private SubjectSettingTool(SchemasTool parent, Setting setting)
        : base(parent)
    {
        _setting = setting;
        Set = Flags.Text("--set", setting.Name, $"The new value: {string.Join(", ", setting.Values)}.");
        Set.CompletionSources.Add(setting.Values);
    }

    internal override string Name => _setting.Name;

    internal override string Summary => $"Shows or changes the {_setting.Noun} of a subject, or without --subject that of the registry.";

    internal override string[] Examples => ["--url http://localhost:9080", $"--url http://localhost:9080 --subject orders-value --set {_setting.Values[1]}"];

    internal override IEnumerable<Option> Options => Name == "mode" ? [Subject, Set, Reset, Force] : [Subject, Set, Reset];

    private Option<string?> Set { get; }

    private Option<bool> Reset { get; } = Flags.Switch("--reset", "Removes the subject's own settings, so that it follows the registry's.");

    private Option<bool> Force { get; } = Flags.Switch("--force", "Switches to IMPORT although there are schemas.");

    public static SubjectSettingTool Level(SchemasTool parent) => new(parent, new(
        "level", "compatibility level", "/config", "compatibility", "compatibilityLevel",
        ["BACKWARD", "FULL", "FORWARD", "NONE", "BACKWARD_TRANSITIVE", "FORWARD_TRANSITIVE", "FULL_TRANSITIVE"]));

    public static SubjectSettingTool Mode(SchemasTool parent) =>
        new(parent, new("mode", "mode", "/mode", "mode", "mode", ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"]));

    protected override async Task<int> RunAsync(Invocation run, RegistryClient registry)
    {
        string? subject = run.Has(Reset) ? RequireSubject(run) : SubjectOf(run);
        string path = subject is null ? _setting.Path : $"{_setting.Path}/{RegistryClient.Escape(subject)}";
        if (run.Get(Set) is { } value)
        {
            run.Refuse(Set.Name, Reset);
            JsonObject body = new() { [_setting.Written] = value.ToUpperInvariant() };
            await registry.SendAsync("PUT", run.Has(Force) ? path + "?force=true" : path, body, static json => json, run.Cancellation).ConfigureAwait(false);
        }
        else if (run.Has(Reset))
        {
            await registry.SendAsync("DELETE", path, null, static json => json, run.Cancellation).ConfigureAwait(false);
        }

        string? current = await registry.SendAsync("GET", path + "?defaultToGlobal=true", null, json => (string?)json[_setting.Read], run.Cancellation)
            .ConfigureAwait(false);
        run.Results.Show(
            new Listing(subject ?? "Registry", "Subject", Name == "mode" ? "Mode" : "Level").Add(subject, current), writer => writer.WriteLine(current));
        return 0;
    }

    /// <summary>The API names the member <paramref name="Written"/> in requests and <paramref name="Read"/> in responses.</summary>
    private sealed record Setting(string Name, string Noun, string Path, string Written, string Read, string[] Values);
}
