namespace Barnabas.Schemas.Languages.Json;

/// <summary>Compares the keywords for objects. An object is open if it allows properties that it does not declare, and closed if not.</summary>
internal sealed class ObjectRules(JsonCompatibility check, SchemaNode reader, WrittenValues writer, Reasons reasons)
{
    /// <summary>If both schemas have the keyword, we assume that their alternatives describe the same properties.</summary>
    private readonly bool _writerHasUnevaluated = writer.Parts.Any(static part => part.UnevaluatedProperties is not null);

    public void Compare()
    {
        if (reader.Properties.Count + reader.PatternProperties.Count > 0 || RestOf(reader) is not null)
        {
            bool judgesOthers = reader.PatternProperties.Count > 0 || RestOf(reader) is not null;
            IEnumerable<string> written = judgesOthers ? DescribingParts().SelectMany(static part => part.Properties.Keys) : [];
            foreach (string name in reader.Properties.Keys.Union(written))
            {
                CompareProperty(name);
            }

            CompareUndeclared();
        }

        CompareRequired();
        CompareDependencies();
        ScalarRules.CompareCounts(reader.PropertyCount, writer.Range(static part => part.PropertyCount), "Properties", reasons);
        if (reader.PropertyNames is { } names
            && !check.Compare(names, check.Written(writer.Parts.Select(static part => part.PropertyNames), JsonTypes.String)).IsEmpty)
        {
            reasons.Add("PROPERTY_NAMES_NARROWED", "The reader's propertyNames refuses names that the writer allows. Remove it, or keep it as it was.");
        }
    }

    private void CompareProperty(string name)
    {
        WrittenValues written = WrittenAs(name);
        foreach (SchemaNode property in SchemasFor(reader, name))
        {
            Reasons inner = check.Compare(property, written);
            if (inner.IsEmpty)
            {
                continue;
            }

            string shown = JsonText.Shorten(name);
            if (written.Parts.Count == 0 && reader.Properties.ContainsKey(name))
            {
                reasons.Add(
                    "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
                    $"The writer's object is open and does not declare '{shown}', so its data may hold anything under that name. "
                    + "Properties can be added only to an object that has \"additionalProperties\": false. Otherwise give the property the schema {}.",
                    path => path.Field(name));
            }
            else if (property.Types == JsonTypes.None && !reader.Properties.ContainsKey(name))
            {
                reasons.Add(
                    "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
                    $"The writer may write '{shown}', and the reader's object is closed and does not declare it. Keep the property, or open the object.",
                    path => path.Field(name));
            }
            else
            {
                reasons.Add(inner, path => path.Field(name));
            }
        }
    }

    /// <summary>Compares what both allow under the names that neither lists.</summary>
    private void CompareUndeclared()
    {
        List<(SchemaPattern Pattern, SchemaNode Schema)> patterns = [.. DescribingParts().SelectMany(static part => part.PatternProperties)];
        WrittenValues rest = check.Written(writer.Parts.Select(RestOf));
        check.Budget.Spend((1L + reader.PatternProperties.Count) * patterns.Sum(static entry => 1L + (entry.Pattern.Text.Length / 256)));
        foreach ((SchemaPattern pattern, SchemaNode schema) in reader.PatternProperties)
        {
            IEnumerable<WrittenValues> cases = patterns.Exists(other => other.Pattern.Text == pattern.Text)
                ? [WrittenUnder(pattern)]
                : patterns.Where(other => !other.Pattern.Excludes(pattern)).Select(other => WrittenUnder(other.Pattern)).Prepend(rest);
            if (cases.Select(written => check.Compare(schema, written)).FirstOrDefault(static inner => !inner.IsEmpty) is { } refusal)
            {
                reasons.Add(refusal, path => path.Field($"/{pattern}/"));
            }
        }

        if (RestOf(reader) is not { } additional)
        {
            return;
        }

        HashSet<string> kept = [.. Describing(reader).SelectMany(static part => part.PatternProperties).Select(static entry => entry.Pattern.Text)];
        IEnumerable<WrittenValues> others =
            patterns.Where(other => !kept.Contains(other.Pattern.Text)).Select(other => WrittenUnder(other.Pattern)).Prepend(rest);
        check.Budget.Spend(kept.Sum(static text => 1L + (text.Length / 256)));
        if (others.Select(written => check.Compare(additional, written)).FirstOrDefault(static inner => !inner.IsEmpty) is not { } narrowed)
        {
            return;
        }

        if (additional.Types == JsonTypes.None)
        {
            reasons.Add(
                "ADDITIONAL_PROPERTIES_REMOVED",
                "The reader's object is closed, and the writer allows properties that the reader does not declare. Leave it open.");
        }
        else
        {
            reasons.Add(narrowed, static path => path.AnyKey());
        }
    }

    private void CompareRequired()
    {
        foreach (string name in reader.Required)
        {
            if (!IsRequired(name) && !check.Written([reader.Properties.GetValueOrDefault(name)]).Parts.Any(static part => part.HasDefault))
            {
                reasons.Add(
                    WrittenAs(name).Types == JsonTypes.None ? "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL" : "REQUIRED_ATTRIBUTE_ADDED",
                    $"The reader requires '{JsonText.Shorten(name)}', and the writer may leave it out. Make it optional, or give it a default.",
                    path => path.Field(name));
            }
        }
    }

    private void CompareDependencies()
    {
        foreach ((string name, IReadOnlySet<string> others) in reader.DependentRequired.Where(entry => WrittenAs(entry.Key).Types != JsonTypes.None))
        {
            string[] missing =
            [
                .. others.Where(other => other != name && !IsRequired(other))
                    .Where(other => !writer.Parts.Any(part => part.DependentRequired.GetValueOrDefault(name)?.Contains(other) == true)),
            ];
            if (missing.Length > 0)
            {
                reasons.Add(
                    "DEPENDENCY_ARRAY_EXTENDED",
                    $"With '{JsonText.Shorten(name)}' the reader requires {JsonText.Show(missing)}, and the writer does not. Remove that dependency.",
                    path => path.Field(name));
            }
        }

        foreach ((string name, SchemaNode dependent) in reader.DependentSchemas.Where(entry => WrittenAs(entry.Key).Types != JsonTypes.None))
        {
            SchemaNode[] written = [.. writer.Parts.Select(part => part.DependentSchemas.GetValueOrDefault(name)).OfType<SchemaNode>()];
            Reasons inner = check.Compare(dependent, writer.And(written, JsonTypes.Object));
            if (!inner.IsEmpty && written.Length == 0)
            {
                reasons.Add(
                    "DEPENDENCY_SCHEMA_ADDED",
                    $"With '{JsonText.Shorten(name)}' the reader applies a schema that the writer lacks. Remove it.",
                    path => path.Field(name));
            }

            reasons.Add(inner);
        }
    }

    private bool IsRequired(string name)
    {
        check.Budget.Spend(1 + (name.Length / 64));
        return writer.Parts.Any(part => part.Required.Contains(name));
    }

    private WrittenValues WrittenAs(string name)
    {
        check.Budget.Spend(1 + (name.Length / 64));
        return check.Written(writer.Parts.SelectMany(part => SchemasFor(part, name)));
    }

    private WrittenValues WrittenUnder(SchemaPattern pattern) => check.Written(writer.Parts.Select(part =>
    {
        check.Budget.Spend(part.PatternProperties.Count);
        return Describing(part).All(static other => other.PatternProperties.Count == 0)
            ? RestOf(part)
            : part.PatternProperties.FirstOrDefault(entry => entry.Pattern.Text == pattern.Text).Schema;
    }));

    private SchemaNode[] SchemasFor(SchemaNode schema, string name)
    {
        SchemaNode[] declared = schema.DeclaredFor(name, check.Matcher);
        return declared is [] && RestOf(schema) is { } rest && Describing(schema).Skip(1).All(part => part.DeclaredFor(name, check.Matcher) is [])
            ? [rest]
            : declared;
    }

    private IEnumerable<SchemaNode> DescribingParts() => writer.Parts.SelectMany(Describing).Distinct().Select(part =>
    {
        check.Budget.Spend(part.Properties.Count / 4);
        return part;
    });

    /// <summary>A schema, and the subschemas whose properties its <see cref="RestOf"/> does not apply to.</summary>
    private IReadOnlyList<SchemaNode> Describing(SchemaNode schema) =>
        schema is { AdditionalProperties: null, UnevaluatedProperties: not null } ? check.InPlace(schema, onlyCertain: !_writerHasUnevaluated) : [schema];

    /// <summary>The schema of the properties that are not declared, or null if they are free.</summary>
    private SchemaNode? RestOf(SchemaNode schema) => schema.AdditionalProperties
        ?? (Describing(schema).Skip(1).All(static part => (part.AdditionalProperties ?? part.UnevaluatedProperties) is null or { Types: JsonTypes.None })
            ? schema.UnevaluatedProperties
            : null);
}
