using System.Text;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Fuzzing.Targets;

/// <summary>A <c>.properties</c> file in any encoding.</summary>
internal sealed class PropertiesTarget() : FuzzTarget("properties")
{
    private const string File = "# A comment\r\nnode.id = 1\nlog.dirs:C\\:\\\\data\n! Another\rlisteners PLAINTEXT://:9092,\\\n    SSL://:9093\nna\\ me=J\\u00fcrgen\\t\u00e9\n";

    public override IEnumerable<byte[]> Samples =>
        [Encoding.UTF8.GetBytes(File), Encoding.Latin1.GetBytes(File), [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(File)]];

    public override IEnumerable<byte[]> Tokens => [.. Utf8("\\", "\\u", "\\ud800", "\\\n", "\r\n", "\f", "=", ":", "#"), .. Hex("EFBBBF", "FFFE", "FEFF", "FFFE0000")];

    protected override bool Accepts(byte[] input) => Passes<FormatException>(() => JavaProperties.Parse(input));
}
