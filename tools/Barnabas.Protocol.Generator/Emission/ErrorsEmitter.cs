using Barnabas.Protocol.Generator.Schemas;

namespace Barnabas.Protocol.Generator.Emission;

/// <summary>Writes the methods that find the error codes in a response. Used for one message.</summary>
internal sealed class ErrorsEmitter(MessageModel model, CodeWriter code)
{
    /// <summary>Whether these fields are part of a response, and have an error code in or below them.</summary>
    public bool HoldErrors(IEnumerable<FieldDefinition> fields) => model.Message.Kind == MessageKind.Response && fields.Any(HoldsErrors);

    /// <param name="name">The method's name, with what precedes it.</param>
    /// <param name="fields">The fields of a message or structure. Nothing is written unless they hold errors.</param>
    public void Emit(string name, FieldModel[] fields)
    {
        if (!HoldErrors(fields.Select(f => f.Definition)))
        {
            return;
        }

        code.Line();
        code.Open($"{name}(ref List<ErrorCode>? errors)");
        foreach (FieldModel field in fields.Where(f => HoldsErrors(f.Definition)))
        {
            if (field.Definition.IsErrorCode)
            {
                code.Block($"if ({field.Name} != ErrorCode.None)", $"(errors ??= []).Add({field.Name});");
            }
            else if (field.Definition.Type.IsArray)
            {
                code.Block($"foreach (var part in {field.Name}{(field.IsNullable ? " ?? []" : "")})", "part.CollectErrors(ref errors);");
            }
            else
            {
                code.Line($"{field.Name}?.CollectErrors(ref errors);");
            }
        }

        code.Close();
    }

    private bool HoldsErrors(FieldDefinition field) => field.IsErrorCode || (field.Type.StructName is { } name && model.Message.Struct(name).Fields.Any(HoldsErrors));
}
