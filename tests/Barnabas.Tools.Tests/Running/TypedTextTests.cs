using System.Text;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tests.Running;

public sealed class TypedTextTests
{
    /// <summary>A bar separates the reads of the console, and a caret stands for Ctrl-Z.</summary>
    [Theory]
    [InlineData("안녕\r\n|ä\r\n", "안녕\r\nä\r\n")]
    [InlineData("one\r\n|^\r\n|two\r\n", "one\r\n")]
    [InlineData("long|^ line\r\n", "long^ line\r\n")]
    public void Typed_lines_are_UTF8_until_a_line_begins_with_Ctrl_Z(string typed, string expected)
    {
        var reads = typed.Replace('^', '\u001A').Split('|').Select(Encoding.Unicode.GetBytes);

        Assert.Equal(Encoding.UTF8.GetBytes(expected.Replace('^', '\u001A')), ReadBytewise(reads));
    }

    [Fact]
    public void Character_that_is_split_between_reads_stays_whole() =>
        Assert.Equal("🙂\r\n"u8.ToArray(), ReadBytewise(Encoding.Unicode.GetBytes("🙂\r\n").Chunk(sizeof(char))));

    private static List<byte> ReadBytewise(IEnumerable<byte[]> reads)
    {
        using var console = new Keyboard(new Queue<byte[]>(reads));
        using var text = new TypedText(console);
        List<byte> bytes = [];
        while (text.ReadByte() is >= 0 and var next)
        {
            bytes.Add((byte)next);
        }

        return bytes;
    }

    private sealed class Keyboard(Queue<byte[]> reads) : SequentialStream(FileAccess.Read)
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            byte[] next = reads.TryDequeue(out byte[]? bytes) ? bytes : [];
            next.CopyTo(buffer, offset);
            return next.Length;
        }
    }
}
