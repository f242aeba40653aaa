using System.Text;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Tests.Wire;

public sealed class StringLimitTests
{
    [Theory]
    [InlineData('a', 32_767)]
    [InlineData('€', 10_922)]
    public void Longest_string_is_written_and_one_more_character_is_refused(char letter, int count)
    {
        using MessageWriter writer = new();
        writer.WriteString(new string(letter, count), flexible: true, "Text");
        Assert.Equal(new string(letter, count), new MessageReader(writer.WrittenMemory) { RefusesLongStrings = true }.ReadString(flexible: true, "Text"));

        var refusal = Assert.Throws<ProtocolException>(() => writer.WriteString(new string(letter, count + 1), flexible: true, "Text"));
        Assert.Equal((ProtocolFailure.LengthTooLarge, "Text"), (refusal.Failure, refusal.Field));
    }

    [Theory]
    [InlineData((byte)'a', 32_768)]
    [InlineData(0xFF, 10_923)]
    public void String_that_is_or_becomes_too_long_is_refused_in_a_request_and_read_from_a_log(byte value, int count)
    {
        using MessageWriter writer = new();
        writer.WriteBytes(Enumerable.Repeat(value, count).ToArray(), flexible: true);

        var refusal = Assert.Throws<ProtocolException>(() => new MessageReader(writer.WrittenMemory) { RefusesLongStrings = true }.ReadNullableString(flexible: true, "Text"));
        Assert.Equal((ProtocolFailure.LengthTooLarge, "Text"), (refusal.Failure, refusal.Field));
        Assert.Equal(count, new MessageReader(writer.WrittenMemory).ReadString(flexible: true, "Text").Length);
    }

    [Fact]
    public void Tagged_field_has_the_limit_too()
    {
        var request = new FetchRequest { ClusterId = new('a', 40_000) };
        using MessageWriter refusing = new(), keeping = new() { LongStrings = LongStrings.Keep };
        request.Encode(keeping, 12);

        Assert.Throws<ProtocolException>(() => request.Encode(refusing, 12));
        Assert.Throws<ProtocolException>(() =>
        {
            MessageReader reader = new(keeping.WrittenMemory) { RefusesLongStrings = true };
            new FetchRequest().Decode(ref reader, 12);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Shortened_string_keeps_both_ends_and_whole_characters(bool flexible)
    {
        string text = $"start{string.Concat(Enumerable.Repeat("😀", 10_000))}end";
        using MessageWriter writer = new() { LongStrings = LongStrings.Shorten };

        writer.WriteString(text, flexible, "Text");

        string read = new MessageReader(writer.WrittenMemory).ReadString(flexible, "Text");
        Assert.Matches(@"^start(😀)+\.\.\.40008-bytes-[0-9a-f]{8}\.\.\.(😀)+end$", read);
        Assert.InRange(Encoding.UTF8.GetByteCount(read), 400, 1000);
    }

    [Fact]
    public void Shortened_name_tells_names_apart_that_differ_only_in_the_middle()
    {
        string half = new('a', 20_000);
        string[] stored = ["short", $"{half}1{half}", $"{half}2{half}"];

        Assert.All(stored, name => Assert.Equal(name, StringLimit.Resolve(StringLimit.Shorten(name), stored)));
        Assert.Equal(half, StringLimit.Resolve(half, stored));
    }
}
