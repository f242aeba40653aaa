using Barnabas.Protocol.Generator.Schemas;

namespace Barnabas.Protocol.Generator.Emission;

/// <summary>Writes the members of IRecyclable for the messages that a broker uses again. Used for one message.</summary>
internal sealed class RecyclingEmitter(SchemaFile file, MessageModel model, CodeWriter code)
{
    public const string Interface = "IRecyclable";

    public bool RecyclesMessage => file.Api?.Name is "Produce" or "Fetch";

    public bool Recycles(StructDefinition structure) => RecyclesMessage && Holds(model.Message.Fields, structure);

    /// <summary>The expression for an element that is decoded. Only a broker returns what it decodes, and that is a request.</summary>
    public string NewElement(StructDefinition structure) =>
        Recycles(structure) && model.Message.Kind == MessageKind.Request
            ? $"Spares.Take<{model.ClassName(structure.Name)}>()"
            : "new()";

    public void Emit(FieldModel[] fields)
    {
        FieldModel[] poisoned = [.. fields.Where(static field => PoisonOf(field) is not null)];
        IEnumerable<string> tests = poisoned.Select(static field => $"{field.Name} == {PoisonOf(field)}")
            .Concat(fields.Where(IsKeptList).Select(static field => $"{field.Name}.Count == 0"));
        code.Line();
        code.Line($"bool {Interface}.IsPoisoned => {string.Join(" && ", tests)};");
        code.Line();
        code.Block($"void {Interface}.Reset()", [.. fields.Select(ResetOf), "UnknownTaggedFields = null;"]);
        code.Line();
        code.Block($"void {Interface}.Poison()", [.. poisoned.Select(static field => $"{field.Name} = {PoisonOf(field)};")]);
    }

    private static bool IsKeptList(FieldModel field) => field.Definition.Type.IsArray && !field.IsNullable;

    private static bool HasRecycledElements(FieldDefinition field) =>
        field is { Type: { IsArray: true, Kind: FieldKind.Struct }, Tag: null, NullableVersions.IsEmpty: true };

    private static string ResetOf(FieldModel field)
    {
        if (IsKeptList(field))
        {
            return $"Spares.{(HasRecycledElements(field.Definition) ? "ReturnAll" : "Empty")}({field.Name});";
        }

        if (field.IsLazy)
        {
            return $"{field.BackingField} = null;";
        }

        bool hasValue = field.Initializer != "" && !field.Definition.Type.IsArray;
        return field.Name + (hasValue ? field.Initializer : " = default;");
    }

    private static string? PoisonOf(FieldModel field) => field.Definition.Type switch
    {
        { IsArray: true } => null,
        { Kind: FieldKind.String } => "Spares.PoisonText",
        { Kind: FieldKind.Int8 or FieldKind.Int16 or FieldKind.Int32 or FieldKind.Int64 } =>
            $"unchecked(({field.ElementType})Spares.PoisonNumber)",
        _ => null,
    };

    private bool Holds(IEnumerable<FieldDefinition> fields, StructDefinition structure) => fields.Where(HasRecycledElements)
        .Any(field => field.Type.StructName == structure.Name || Holds(model.Message.Struct(field.Type.StructName!).Fields, structure));
}
