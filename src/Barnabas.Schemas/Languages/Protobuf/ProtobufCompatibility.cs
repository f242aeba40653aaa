namespace Barnabas.Schemas.Languages.Protobuf;

/// <summary>Finds the reasons why one Protobuf schema cannot read the records of another. Fields are matched by number, and messages by name.</summary>
internal sealed class ProtobufCompatibility(FilePool reader, FilePool writer)
{
    private readonly List<Incompatibility> _problems = [];
    private readonly HashSet<(ProtoMessage, ProtoMessage)> _seen = [];
    private readonly Queue<(ProtoMessage Reader, ProtoMessage Writer, string Path)> _pending = new();

    public List<Incompatibility> Check()
    {
        MatchMessages(writer.Root);
        while (_problems.Count < SchemaLimits.MaxIncompatibilities && _pending.TryDequeue(out var pair))
        {
            CompareFields(pair.Reader, pair.Writer, pair.Path);
            CompareOneofs(pair.Reader, pair.Writer, pair.Path);
        }

        return [.. _problems.Take(SchemaLimits.MaxIncompatibilities)];
    }

    private static string NameInPackage(ProtoElement type) =>
        type.File.FullName is { Length: > 0 } package ? type.FullName[(package.Length + 1)..] : type.FullName;

    /// <summary>Types with the same result can be read as each other.</summary>
    private static FieldType Family(ProtoField field) => field.Type switch
    {
        FieldType.Int32 or FieldType.UInt32 or FieldType.UInt64 or FieldType.Bool or FieldType.Enum => FieldType.Int64,
        FieldType.SInt32 => FieldType.SInt64,
        FieldType.SFixed32 => FieldType.Fixed32,
        FieldType.SFixed64 => FieldType.Fixed64,
        FieldType.String => FieldType.Bytes,
        _ => field.IsDelimited ? FieldType.Group : field.Type,
    };

    private static string Describe(ProtoField field) => field.IsMap
        ? $"map<{field.Message!.Fields[0].TypeLabel}, {field.Message.Fields[1].TypeLabel}>"
        : (field.IsRepeated ? "repeated " : "") + (field.IsDelimited ? "group " : "") + field.TypeLabel;

    private void MatchMessages(ProtoScope scope)
    {
        foreach (var written in scope.Messages.Where(message => !message.IsMapEntry))
        {
            // The package may change, and a message may move to an import.
            string name = NameInPackage(written);
            if ((reader.Find(FilePool.Join(reader.Root.FullName, name)) ?? reader.Find(written.FullName)) is ProtoMessage read)
            {
                Enqueue(read, written, name);
                MatchMessages(written);
            }
            else if (written.ImpliedBy is null)
            {
                _problems.Add(
                    new("MESSAGE_REMOVED", name, $"The writer has the message {name} and the reader does not. Keep the message, under the same name."));
            }
        }
    }

    private void Enqueue(ProtoMessage read, ProtoMessage written, string path)
    {
        if (read != written && _seen.Add((read, written)))
        {
            _pending.Enqueue((read, written, path));
        }
    }

    private void CompareFields(ProtoMessage read, ProtoMessage written, string path)
    {
        foreach (var field in read.Fields)
        {
            var old = written.FieldsByNumber.GetValueOrDefault(field.Number);
            if (field.IsRequired && old is not { IsRequired: true })
            {
                Add("REQUIRED_FIELD_ADDED", path, field, "is required by the reader, but the writer may leave it out. Make it optional");
            }

            if (old is not null)
            {
                CompareTypes(field, old, path);
            }
        }

        foreach (var old in written.Fields.Where(old => old.IsRequired && !read.FieldsByNumber.ContainsKey(old.Number)))
        {
            Add("REQUIRED_FIELD_REMOVED", path, old, "is required by the writer, and the reader does not have it. Keep the field");
        }
    }

    private void CompareTypes(ProtoField field, ProtoField old, string path)
    {
        if (BrokenRule(field, old) is { } rule)
        {
            Add(rule, path, field, $"is {Describe(field)} for the reader, but {Describe(old)} for the writer. Give the new type a new field number");
        }
        else if (field.Message is not null)
        {
            Enqueue(field.Message, old.Message!,
                field.IsMap ? $"{path}.{field.Name}" : field.Message.File == reader.Root ? NameInPackage(field.Message) : field.Message.FullName);
        }
    }

    private string? BrokenRule(ProtoField field, ProtoField old)
    {
        bool hasMap = field.IsMap || old.IsMap;
        if ((hasMap && !(HasEntries(field) && HasEntries(old)))
            || (field.Message is null) != (old.Message is null) || field.IsDelimited != old.IsDelimited)
        {
            return "FIELD_KIND_CHANGED";
        }

        if (Family(field) != Family(old))
        {
            return (field.Enum ?? old.Enum) is null ? "FIELD_SCALAR_KIND_CHANGED" : "FIELD_KIND_CHANGED";
        }

        if (field.IsNumeric && field.IsRepeated != old.IsRepeated)
        {
            return "FIELD_NUMERIC_LABEL_CHANGED";
        }

        return field.Message is not null && !hasMap && !IsSameType(field.Message, old.Message!) ? "FIELD_NAMED_TYPE_CHANGED" : null;
    }

    /// <summary>Protobuf defines a map as a repeated message with the key in field 1 and the value in field 2.</summary>
    private static bool HasEntries(ProtoField field) => field is { IsRepeated: true, Message.Fields: { Count: 2 } entry }
        && entry.TrueForAll(part => part is { Number: 1 or 2, IsRepeated: false });

    private bool IsSameType(ProtoMessage read, ProtoMessage written) => read.FullName == written.FullName
        || (read.File.FullName == reader.Root.FullName && written.File.FullName == writer.Root.FullName && NameInPackage(read) == NameInPackage(written));

    private void CompareOneofs(ProtoMessage read, ProtoMessage written, string path)
    {
        foreach (var oneof in read.Oneofs)
        {
            // The writer may set one field from each of these at once, and the reader would keep only the last.
            var sources = oneof.Fields.Select(field => written.FieldsByNumber.GetValueOrDefault(field.Number)).OfType<ProtoField>()
                .DistinctBy(old => (ProtoElement?)old.Oneof ?? old).ToList();
            if (sources.Count > 1)
            {
                _problems.Add(new(
                    sources.Any(old => old.Oneof is not null) ? "FIELD_MOVED_TO_EXISTING_ONEOF" : "MULTIPLE_FIELDS_MOVED_TO_ONEOF",
                    $"{path}.{oneof.Name}",
                    $"The writer may set both {sources[0].Name} and {sources[1].Name}, " +
                    $"but the reader has them in the oneof {oneof.Name} and would lose one. Use new field numbers."));
            }
        }

        var byName = read.Oneofs.ToDictionary(oneof => oneof.Name);
        foreach (var old in written.Oneofs)
        {
            var oneof = old.Fields.Select(field => read.FieldsByNumber.GetValueOrDefault(field.Number)?.Oneof).FirstOrDefault(found => found is not null)
                ?? byName.GetValueOrDefault(old.Name);
            foreach (var field in old.Fields.Where(field => oneof is not null && read.FieldsByNumber.GetValueOrDefault(field.Number)?.Oneof != oneof))
            {
                Add("ONEOF_FIELD_REMOVED", path, field,
                    $"is in the writer's oneof {old.Name}, but not in the reader's, which would seem unset. Keep the field in the oneof");
            }
        }
    }

    private void Add(string rule, string path, ProtoField field, string problem) =>
        _problems.Add(new(rule, $"{path}.{field.Name}", $"Field {field.Number} ({field.Name}) {problem}."));
}
