namespace Barnabas.Protocol.Patterns;

/// <summary>
/// A part of a parsed pattern. It knows how many instructions it compiles to, so a pattern that is too large is refused before any memory is spent on it.
/// Immutable.
/// </summary>
internal abstract class PatternNode(long size)
{
    public long Size => size;

    public static PatternNode Of(AsciiSet set) => new Leaf(new(Operation.Character, Set: set));

    public static PatternNode Of(Operation anchor) => new Leaf(new(anchor));

    public static PatternNode SequenceOf(List<PatternNode> parts) => parts switch
    {
        [] => new Empty(),
        [var only] => only,
        _ => new Sequence([.. parts]),
    };

    public static PatternNode ChoiceOf(List<PatternNode> branches) => branches is [var only] ? only : new Choice([.. branches]);

    /// <summary>Repeats this part. <paramref name="to"/> is -1 if there is no upper limit.</summary>
    public PatternNode Repeated(int from, int to) => (from, to) switch
    {
        (0, 0) => new Empty(),
        (1, 1) => this,
        _ => new Repetition(this, from, to),
    };

    /// <summary>Takes time linear in <see cref="Size"/>, and does not recurse, because parts can be nested thousands deep.</summary>
    public Instruction[] Compile()
    {
        var program = new Instruction[size + 1];
        program[^1] = new(Operation.Accept);
        Stack<(PatternNode Node, int At)> pending = new([(this, 0)]);
        while (pending.TryPop(out var next))
        {
            next.Node.Write(program, next.At, pending);
        }

        return program;
    }

    /// <summary>Writes this node's own instructions, and leaves room for those of its parts, which it adds to <paramref name="pending"/>.</summary>
    protected abstract void Write(Instruction[] program, int at, Stack<(PatternNode, int)> pending);

    private sealed class Leaf(Instruction instruction) : PatternNode(1)
    {
        protected override void Write(Instruction[] program, int at, Stack<(PatternNode, int)> pending) => program[at] = instruction;
    }

    /// <summary>Has a size so that repeating it counts toward the limit.</summary>
    private sealed class Empty() : PatternNode(1)
    {
        protected override void Write(Instruction[] program, int at, Stack<(PatternNode, int)> pending) => program[at] = new(Operation.Jump, at + 1);
    }

    private sealed class Sequence(PatternNode[] parts) : PatternNode(parts.Sum(static part => part.Size))
    {
        protected override void Write(Instruction[] program, int at, Stack<(PatternNode, int)> pending)
        {
            foreach (PatternNode part in parts)
            {
                pending.Push((part, at));
                at += (int)part.Size;
            }
        }
    }

    /// <summary>Every branch but the last has a fork to the next branch before it, and a jump to the end after it.</summary>
    private sealed class Choice(PatternNode[] branches) : PatternNode(branches.Sum(static branch => branch.Size + 2) - 2)
    {
        protected override void Write(Instruction[] program, int at, Stack<(PatternNode, int)> pending)
        {
            int end = at + (int)Size;
            foreach (PatternNode branch in branches.AsSpan(..^1))
            {
                int next = at + (int)branch.Size + 2;
                program[at] = new(Operation.Fork, next);
                pending.Push((branch, at + 1));
                program[next - 1] = new(Operation.Jump, end);
                at = next;
            }

            pending.Push((branches[^1], at));
        }
    }

    /// <summary>
    /// The required copies, then the optional ones, each after a fork to the end. Without an upper limit, a fork leads back to the last copy.
    /// </summary>
    private sealed class Repetition(PatternNode part, int from, int to)
        : PatternNode((from * part.Size) + (OptionalCopies(from, to) * (part.Size + 1)) + (to < 0 ? 1 : 0))
    {
        protected override void Write(Instruction[] program, int at, Stack<(PatternNode, int)> pending)
        {
            int end = at + (int)Size;
            for (int copy = 0; copy < from + OptionalCopies(from, to); copy++)
            {
                if (copy >= from)
                {
                    program[at++] = new(Operation.Fork, end);
                }

                pending.Push((part, at));
                at += (int)part.Size;
            }

            if (to < 0)
            {
                program[at] = new(Operation.Fork, at - (int)part.Size);
            }
        }

        private static int OptionalCopies(int from, int to) => to >= 0 ? to - from : from == 0 ? 1 : 0;
    }
}
