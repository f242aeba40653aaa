namespace Barnabas.Schemas.Languages.Json;

/// <summary>
/// The meaning of the numbers of a C# enum, as <c>"$comment": "members: Bank=0, Card=1"</c>. JSON Schema has no keyword for
/// that, and strict validators refuse unknown ones. Stateless.
/// </summary>
internal static class EnumMembers
{
    public const string Keyword = "$comment";
    public const string Rule = "ENUM_MEMBER_CHANGED";
    public const string Start = "members: ";

    private const string Separator = ", ";

    public static string Print(IEnumerable<string> members) => Start + string.Join(Separator, members);

    /// <summary>Null for any other comment.</summary>
    public static HashSet<string>? Parse(string? comment) =>
        comment?.StartsWith(Start, StringComparison.Ordinal) == true ? [.. comment[Start.Length..].Split(Separator)] : null;

    /// <summary>A reader may only add members.</summary>
    public static void Compare(SchemaNode reader, WrittenValues writer, Reasons reasons, WorkBudget budget)
    {
        if (reader.Members is not { } known)
        {
            return;
        }

        string[] written = [.. writer.Parts.SelectMany(static part => part.Members ?? [])];
        budget.Spend(written.Length / 4);
        if (Array.FindAll(written, member => !known.Contains(member)) is { Length: > 0 } changed)
        {
            reasons.Add(
                Rule,
                $"The writer's enum has {JsonText.Show(changed)}, and the reader's does not, so stored numbers would change their meaning. "
                + "Keep each member with its number, and give new members new numbers.");
        }
    }
}
