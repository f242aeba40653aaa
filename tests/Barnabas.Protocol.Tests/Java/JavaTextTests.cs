using Barnabas.Protocol.Java;

namespace Barnabas.Protocol.Tests.Java;

public sealed class JavaTextTests
{
    [Theory]
    [InlineData("\u0001 a b\t\n", "a b")]
    [InlineData("\u3000admin\u00A0 ", "\u3000admin\u00A0")]
    [InlineData(" \t", "")]
    public void Trim_removes_only_characters_up_to_the_space(string text, string trimmed) => Assert.Equal(trimmed, JavaText.Trim(text));

    [Theory]
    [InlineData("+7", 7)]
    [InlineData("-٣", -3)]
    [InlineData(" 7", null)]
    [InlineData("7\0", null)]
    [InlineData("2147483648", null)]
    public void Number_has_a_sign_and_digits_only(string text, int? number) => Assert.Equal(number, JavaText.TryParse(text, out int parsed) ? parsed : null);

    [Theory]
    [InlineData("Straße", "straße", "STRASSE")]
    [InlineData("İı", "i\u0307ı", "İI")]
    [InlineData("ΣΟΦΟΣ Σ", "σοφος σ", "ΣΟΦΟΣ Σ")]
    public void Case_follows_the_full_mapping(string text, string lower, string upper) =>
        Assert.Equal((lower, upper), (JavaCase.ToLower(text), JavaCase.ToUpper(text)));
}
