namespace Barnabas.Protocol.Patterns;

/// <summary>One state of a pattern's nondeterministic automaton. Unless it jumps, it continues with the next instruction.</summary>
internal readonly record struct Instruction(Operation Operation, int Target = 0, AsciiSet Set = default);

internal enum Operation : byte
{
    /// <summary>Consumes one character of the set.</summary>
    Character,

    /// <summary>Continues both with the next instruction and at the target.</summary>
    Fork,

    Jump,
    AtStart,
    AtEnd,
    AtWordBoundary,
    NotAtWordBoundary,
    Accept,
}
