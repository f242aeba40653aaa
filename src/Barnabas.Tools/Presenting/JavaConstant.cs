using System.Text;

namespace Barnabas.Tools.Presenting;

/// <summary>Spells names like Java's constants: <c>DescribeConfigs</c> becomes <c>DESCRIBE_CONFIGS</c>. Stateless.</summary>
internal static class JavaConstant
{
    public static string Of(Enum value) => Of(value.ToString());

    public static string Of(string name)
    {
        StringBuilder text = new();
        foreach (char letter in name)
        {
            text.Append(char.IsAsciiLetterUpper(letter) && text.Length > 0 ? "_" : "").Append(char.ToUpperInvariant(letter));
        }

        return text.ToString();
    }
}
