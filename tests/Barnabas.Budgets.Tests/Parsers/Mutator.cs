using Barnabas.Fuzzing;

namespace Barnabas.Budgets.Tests.Parsers;

/// <summary>Makes inputs that are nearly valid, because random bytes rarely get past a parser's first check.</summary>
internal sealed class Mutator(FuzzTarget target, int seed)
{
    private readonly Random _random = new(seed);
    private readonly byte[][] _samples = [.. target.Samples];
    private readonly byte[][] _tokens = [.. target.Tokens];

    /// <summary>A sample with a few changes.</summary>
    public byte[] Next()
    {
        byte[] input = Pick(_samples);
        for (int changes = _random.Next(1, 5); changes > 0; changes--)
        {
            var (start, end) = Range(input);
            input = _random.Next(6) switch
            {
                0 => [.. input[..start], .. input[end..]],
                1 => [.. input[..start], .. Pick(_tokens), .. input[start..]],
                2 => [.. input[..start], .. Pick(_tokens), .. input[end..]],
                3 => [.. input[..start], (byte)_random.Next(256), .. input[Math.Min(start + 1, input.Length)..]],
                4 => [.. input[..start], .. Piece(), .. input[start..]],
                _ => input[..end],
            };
        }

        return input;
    }

    /// <summary>A sample in which one piece is repeated, which shows deep recursion and quadratic costs.</summary>
    public byte[] NextLong(int length)
    {
        byte[] input = Pick(_samples);
        byte[] piece = _random.Next(2) == 0 ? Pick(_tokens) : Piece();
        int start = _random.Next(3) == 0 ? 0 : Range(input).Start;
        return [.. input[..start], .. Enumerable.Range(0, length / Math.Max(piece.Length, 1)).SelectMany(_ => piece), .. input[start..]];
    }

    private byte[] Pick(byte[][] choices) => choices[_random.Next(choices.Length)];

    private byte[] Piece()
    {
        byte[] sample = Pick(_samples);
        var (start, end) = Range(sample);
        return sample[start..end];
    }

    private (int Start, int End) Range(byte[] input)
    {
        int start = _random.Next(input.Length + 1);
        return (start, Math.Min(input.Length, start + _random.Next(1, 12)));
    }
}
