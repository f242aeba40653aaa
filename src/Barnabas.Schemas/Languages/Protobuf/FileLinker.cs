namespace Barnabas.Schemas.Languages.Protobuf;

/// <summary>Resolves the type names and options of one file, and derives how each field is written.</summary>
/// <param name="pool">Already has the names of the file and of its imports.</param>
/// <param name="file">The file.</param>
/// <param name="visible">The files whose types it may use.</param>
internal sealed class FileLinker(FilePool pool, ProtoFile file, HashSet<ProtoFile> visible)
{
    public void Link(Action<ProtoField> addExtension)
    {
        var elements = file.Descendants().ToList();
        var fields = elements.OfType<ProtoField>().ToList();
        foreach (var field in fields)
        {
            ResolveType(field);
            if (field.ExtendeeName is { } extendee)
            {
                field.Extendee = ResolveMessage(extendee, field);
                addExtension(field);
            }
        }

        foreach (var method in elements.OfType<ProtoMethod>())
        {
            method.Input.Message = ResolveMessage(method.Input.TypeName, method);
            method.Output.Message = ResolveMessage(method.Output.TypeName, method);
        }

        // Twice, because options decide how fields are written, and a descriptor's custom options may be written with this file's own fields.
        DeriveEncodings(elements, fields);
        elements.ForEach(new OptionInterpreter(pool).Interpret);
        DeriveEncodings(elements, fields);
        fields.ForEach(FindImpliedMessage);
    }

    private static bool IsValidMapEntry(ProtoMessage entry) =>
        entry.Children.Count() == 2
        && entry.Fields is [{ Name: "key", Number: 1, IsRepeated: false } key, { Name: "value", Number: 2, IsRepeated: false }]
        && key.Type is not (FieldType.Float or FieldType.Double or FieldType.Bytes or FieldType.Enum or FieldType.Message or FieldType.Group);

    private static void FindImpliedMessage(ProtoField field)
    {
        if (field.Message is not { } message)
        {
            return;
        }

        bool isOwn = message.Parent == field.Parent && message.ImpliedBy is null;
        if (field.Type == FieldType.Group)
        {
            Declarations.Require(isOwn && field.Name == message.Name.ToLowerInvariant(), field, "a group must be named after a message beside it");
            message.ImpliedBy = field;
        }
        else if (isOwn && field is { IsMap: true, Extendee: null } && message.Name == ProtoField.CamelCase(field.Name, capitalize: true) + "Entry")
        {
            message.ImpliedBy = field;
        }
    }

    /// <summary>The value of an edition's feature, from the innermost declaration that sets it.</summary>
    private static string? Feature(ProtoField field, string name)
    {
        for (ProtoElement? element = field; element is not null; element = element == field && field.Oneof is not null ? field.Oneof : element.Parent)
        {
            if (element.Options?.Get("features") is DynamicMessage features && features.Get(name) is long number)
            {
                return features.Type.FieldsByName[name].Enum!.Names.GetValueOrDefault(number);
            }
        }

        return null;
    }

    private void DeriveEncodings(List<ProtoElement> elements, List<ProtoField> fields)
    {
        foreach (var message in elements.OfType<ProtoMessage>().Where(message => message.Options?.Get("map_entry") is true))
        {
            message.IsMapEntry = true;
            Declarations.Require(
                IsValidMapEntry(message), message, "a map's entry must have just the fields key = 1, an integer, a bool or a string, and value = 2");
        }

        fields.ForEach(DeriveEncoding);
    }

    private void DeriveEncoding(ProtoField field)
    {
        string? presence = file.HasEdition ? Feature(field, "field_presence") : null;
        bool isImplicit = file.Syntax == ProtoSyntax.Proto3 ? !field.IsProto3Optional : presence == "IMPLICIT";
        bool isPacked = file.HasEdition
            ? Feature(field, "repeated_field_encoding") != "EXPANDED"
            : field.Options?.Get("packed") as bool? ?? file.Syntax == ProtoSyntax.Proto3;

        field.IsRequired = field.Label == FieldLabel.Required || (presence == "LEGACY_REQUIRED" && !field.IsRepeated);
        field.HasPresence = !field.IsRepeated
            && (!isImplicit || field.IsUntyped || field.Message is not null || field.Oneof is not null || field.Extendee is not null);
        field.IsPacked = field.IsRepeated && field.IsNumeric && isPacked;
        field.IsDelimited = field.Type == FieldType.Group
            || (file.HasEdition && field is { Message.IsMapEntry: false, Parent: not ProtoMessage { IsMapEntry: true } }
                && Feature(field, "message_encoding") == "DELIMITED");
    }

    private void ResolveType(ProtoField field)
    {
        if (field.TypeName is null)
        {
            Declarations.Require(
                field.Type is not (FieldType.Unresolved or FieldType.Message or FieldType.Group or FieldType.Enum), field, "the type is missing");
            return;
        }

        if (pool.IsExcerpt && !TypesNamed(field.TypeName, field).Any())
        {
            field.Type = FieldType.Bytes;
            field.IsUntyped = true;
            return;
        }

        var type = Resolve(field.TypeName, field);
        field.Message = type as ProtoMessage;
        field.Enum = type as ProtoEnum;
        field.Type = type is ProtoEnum ? FieldType.Enum : field.Type == FieldType.Group ? FieldType.Group : FieldType.Message;
    }

    private ProtoMessage ResolveMessage(string name, ProtoElement user) =>
        Resolve(name, user) as ProtoMessage ?? throw Declarations.Error(user, $"{name} is not a message");

    private IEnumerable<ProtoElement> TypesNamed(string name, ProtoElement user)
    {
        Declarations.Require(name.Length <= ProtobufLimits.NameLength + 1, user, "the name of a type is too long");
        return pool.Candidates(name, user.Parent!.FullName).Where(candidate => candidate is ProtoMessage or ProtoEnum);
    }

    private ProtoElement Resolve(string name, ProtoElement user)
    {
        var types = TypesNamed(name, user);
        return types.FirstOrDefault(type => visible.Contains(type.File)) ?? throw Declarations.Error(
            user,
            types.FirstOrDefault() is { } hidden
                ? $"the type {name} is from \"{hidden.File.Name}\", which is not imported"
                : $"the type {name} is not defined");
    }
}
