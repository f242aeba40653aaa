using Barnabas.Protocol.Patterns;

namespace Barnabas.Fuzzing.Targets;

/// <summary>A consumer's subscription pattern. One that is accepted must also be able to match.</summary>
internal sealed class Re2Target() : FuzzTarget("re2")
{
    public override IEnumerable<byte[]> Samples => Utf8(
        @"orders|payments\.eu-[0-9]{1,3}", @"(?i)^(?P<team>[[:alpha:]_]+)\b.*?\z", @"(?:\pL\d|[^\x41-\x{5a}\s]){2,}\Q.v\E\101?$");

    public override IEnumerable<byte[]> Tokens => Utf8(
        "(?:", "(?i)", "(?-s:", "(?P<a>", ")", "[^", "]", "[:word:]", "{1000}", "{0,30}", "*", "+?", "|", "\\b", "\\B", "\\A", "\\p{Greek}", "\\PL", "\\Q", "\\E", "\\x{", "\\C", "\u212A");

    protected override long BaseBudget => 32 << 20;

    protected override bool Accepts(byte[] input)
    {
        if (!TopicPattern.TryParse(Text(input), out TopicPattern? pattern, out string fault))
        {
            return fault.Length > 0 ? false : throw new InvalidOperationException("A pattern was refused without a reason.");
        }

        pattern.Matches("payments.eu-12");
        pattern.Matches(new string('a', 249));
        return true;
    }
}
