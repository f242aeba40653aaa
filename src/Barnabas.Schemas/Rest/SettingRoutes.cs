using System.Text.Json;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Registry.Records;

namespace Barnabas.Schemas.Rest;

/// <summary>The routes under <c>/config</c> and <c>/mode</c>. They act on an alias itself, and on the context if the subject is empty.</summary>
internal static class SettingRoutes
{
    /// <summary>What a request can set besides the level.</summary>
    private static readonly string[] ConfigMembers =
    [
        "alias", "normalize", "compatibilityGroup", "validateFields", "validateRules",
        "defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet",
    ];

    public static RegistryDecision GetConfig(Exchange call, string name)
    {
        var scope = Allowed(call, name, RegistryOperation.DescribeConfigs);
        if (name.Length == 0 || call.Target.Flag("defaultToGlobal"))
        {
            return Describe(call, scope, call.State.Settings.ConfigsFor(scope));
        }

        return Describe(call, scope, [call.State.Settings.Configs.GetValueOrDefault(scope)
            ?? throw new RegistryException(RegistryErrorCode.NoSubjectConfig, $"Subject '{scope}' does not have subject-level compatibility configured")]);
    }

    public static RegistryDecision PutConfig(Exchange call, string name)
    {
        var scope = Allowed(call, name, RegistryOperation.AlterConfigs);
        scope.Validate(mayBeContext: true);
        call.State.Settings.DemandWritable(scope);
        var body = call.ReadBody();

        // What GET returned can be sent back as it is.
        string? levelName = (body.Member("compatibility") ?? body.Member(ScopeConfig.LevelMember))?.ToString();
        var level = CompatibilityLevel.Find(levelName);
        JsonProperty[] changes =
            [.. body.EnumerateObject().Where(member => ConfigMembers.Contains(member.Name) && member.Value.ValueKind != JsonValueKind.Null)];
        if (level is null && (levelName is not null || changes.Length == 0))
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidConfig,
                $"Invalid compatibility level. Set 'compatibility' to one of {string.Join(", ", CompatibilityLevel.All.Select(known => known.Name))}.");
        }

        var before = call.State.Settings.Configs.GetValueOrDefault(scope);
        var after = Validated(scope, RegistryJson.WriteObject(json =>
        {
            WriteMembers(json, changes.Concat(before is null ? [] : before.Members.EnumerateObject()));
            WriteLevel(json, ScopeConfig.LevelMember, level ?? before?.Level);
        }));
        var decision = call.Object(json =>
        {
            WriteMembers(json, changes);
            WriteLevel(json, "compatibility", level);
        });
        return decision with { Records = [RecordValues.Config(scope, after)] };
    }

    public static RegistryDecision DeleteConfig(Exchange call, string name)
    {
        var scope = Allowed(call, name, RegistryOperation.AlterConfigs);
        call.State.Settings.DemandWritable(scope);
        if (call.State.Settings.Configs.GetValueOrDefault(scope) is not { } config)
        {
            return name.Length == 0 ? Describe(call, scope, []) : throw RegistryException.SubjectNotFound(scope);
        }

        return Describe(call, scope, [config]) with { Records = [.. call.State.Keys.Tombstones(new RecordKey(RecordKey.Config, scope))] };
    }

    public static RegistryDecision GetMode(Exchange call, string name)
    {
        var scope = Allowed(call, name, RegistryOperation.DescribeConfigs);
        return name.Length == 0 || call.Target.Flag("defaultToGlobal") || call.State.Settings.Modes.ContainsKey(scope)
            ? Describe(call, call.State.Settings.ModeOf(scope))
            : throw new RegistryException(RegistryErrorCode.NoSubjectMode, $"Subject '{scope}' does not have subject-level mode configured");
    }

    public static RegistryDecision PutMode(Exchange call, string name)
    {
        var scope = Allowed(call, name, RegistryOperation.AlterConfigs);
        scope.Validate(mayBeContext: true);
        string? mode = call.ReadBody().Member("mode")?.ToString().ToUpperInvariant();
        if (mode is null || !RegistryMode.All.Contains(mode))
        {
            throw new RegistryException(RegistryErrorCode.InvalidMode, $"Invalid mode. Set 'mode' to one of {string.Join(", ", RegistryMode.All)}.");
        }

        List<RegistryRecord> records = [RecordValues.Mode(scope, mode)];
        if (mode == RegistryMode.Import)
        {
            // An importer chooses ids, and all subjects of the context share those.
            call.Permissions.Demand(RegistryOperation.AlterConfigs, scope with { Name = "" });
            if (call.State.Settings.ModeOf(scope) != mode && !call.Target.Flag("force"))
            {
                DemandEmpty(call.Catalog, scope);
                records.Insert(0, RecordValues.ClearSubject(scope));
            }
        }

        return Describe(call, mode) with { Records = records };
    }

    public static RegistryDecision DeleteMode(Exchange call, string name)
    {
        var scope = Allowed(call, name, RegistryOperation.AlterConfigs);
        if (call.State.Settings.Modes.GetValueOrDefault(scope) is not { } mode)
        {
            return name.Length == 0 ? Describe(call, call.State.Settings.ModeOf(scope)) : throw RegistryException.SubjectNotFound(scope);
        }

        return Describe(call, mode) with { Records = [.. call.State.Keys.Tombstones(new RecordKey(RecordKey.Mode, scope))] };
    }

    private static SubjectName Allowed(Exchange call, string name, RegistryOperation operation)
    {
        var scope = call.Target.Qualify(name);
        call.Permissions.Demand(operation, scope);
        return scope;
    }

    private static void DemandEmpty(Catalog catalog, SubjectName scope)
    {
        var subjects = !scope.IsContext ? [catalog[scope]]
            : catalog.StartingWith(scope.Context == SubjectName.GlobalContext ? scope with { Context = SubjectName.AnyContext } : scope);
        if (subjects.Any(subject => subject.LiveCount > 0))
        {
            throw new RegistryException(RegistryErrorCode.NotPermitted, "Cannot import since found existing subjects. Add force=true to import beside them.");
        }
    }

    private static ScopeConfig Validated(SubjectName scope, ReadOnlyMemory<byte> members)
    {
        try
        {
            var config = new ScopeConfig(RegistryJson.ParseObject(members.Span));
            DataContracts.ValidateMetadata(config.DefaultMetadata);
            DataContracts.ValidateMetadata(config.OverrideMetadata);
            DataContracts.ValidateRuleSet(config.DefaultRuleSet);
            DataContracts.ValidateRuleSet(config.OverrideRuleSet);
            config.Members.Flag("validateFields");
            config.Members.Flag("validateRules");
            if (config.Alias is { } alias)
            {
                SubjectName.Parse(alias, scope.Context).Validate(mayBeContext: false);
            }

            return config;
        }
        catch (JsonException failure)
        {
            throw new RegistryException(RegistryErrorCode.InvalidConfig, $"Invalid configuration: {failure.Message}");
        }
    }

    private static RegistryDecision Describe(Exchange call, string mode) => call.Object(json => json.WriteString("mode", mode));

    private static RegistryDecision Describe(Exchange call, SubjectName scope, IEnumerable<ScopeConfig> narrowestFirst) => call.Object(json =>
    {
        WriteMembers(json, narrowestFirst.SelectMany(config => config.Members.EnumerateObject()));
        WriteLevel(json, ScopeConfig.LevelMember, call.State.Settings.LevelOf(scope));
    });

    /// <summary>Writes the first value of each setting but the level.</summary>
    private static void WriteMembers(Utf8JsonWriter json, IEnumerable<JsonProperty> members)
    {
        var settings = members.Where(member => member.Name is not ("subject" or ScopeConfig.LevelMember) && member.Value.ValueKind != JsonValueKind.Null);
        foreach (var member in settings.DistinctBy(member => member.Name))
        {
            member.WriteTo(json);
        }
    }

    private static void WriteLevel(Utf8JsonWriter json, string member, CompatibilityLevel? level)
    {
        if (level is not null)
        {
            json.WriteString(member, level.Name);
        }
    }
}
