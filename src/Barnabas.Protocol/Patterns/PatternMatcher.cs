using System.Runtime.InteropServices;

namespace Barnabas.Protocol.Patterns;

/// <summary>
/// Runs a compiled pattern by following all of its paths at once. It caches each step, so after the first few names a character usually costs one lookup.
/// Not thread-safe.
/// </summary>
internal sealed class PatternMatcher(Instruction[] program)
{
    private const int MaxCacheBytes = 8 << 20;
    private const int Alphabet = 128;
    private const int End = -1;

    /// <summary>Stands for every character outside ASCII, which a transactional id may have: a dot and a negated class match it, and no letter does.</summary>
    private const char NotAscii = '\x7F';

    private readonly Dictionary<State, State> _states = [];
    private readonly bool[] _visited = new bool[program.Length];
    private readonly Stack<int> _pending = new();
    private readonly List<int> _reached = [];
    private State _start = new([0], Previous.Nothing);
    private int _cacheBytes;

    private enum Previous
    {
        Nothing,
        WordCharacter,
        OtherCharacter,
    }

    /// <summary>The work that the cache has not saved so far, in visited instructions.</summary>
    public long Work { get; private set; }

    /// <summary>Returns null if <see cref="Work"/> passes the limit first.</summary>
    public bool? Matches(string name, long maxWork)
    {
        State state = _start;
        foreach (char next in name)
        {
            if (state.Positions.Length == 0)
            {
                return false;
            }

            if (Work > maxWork)
            {
                return null;
            }

            if (!char.IsLowSurrogate(next))
            {
                char c = char.IsAscii(next) ? next : NotAscii;
                state = state.Next[c] ??= Step(state, c);
            }
        }

        return state.Accepts ??= Follow(state, End);
    }

    private static bool IsWord(int c) => c != End && (c == '_' || char.IsAsciiLetterOrDigit((char)c));

    private State Step(State from, char c)
    {
        Follow(from, c);
        _reached.Sort();
        State next = new([.. _reached], IsWord(c) ? Previous.WordCharacter : Previous.OtherCharacter);
        if (_states.TryGetValue(next, out State? known))
        {
            return known;
        }

        if (_cacheBytes > MaxCacheBytes)
        {
            _states.Clear();
            (_start, _cacheBytes) = (new([0], Previous.Nothing), 0);
        }

        _cacheBytes += (Alphabet * sizeof(long)) + (next.Positions.Length * sizeof(int));
        return _states[next] = next;
    }

    /// <summary>Collects in <see cref="_reached"/> the positions after the character, and returns whether the pattern can end before it.</summary>
    private bool Follow(State from, int c)
    {
        bool isBoundary = (from.Previous == Previous.WordCharacter) != IsWord(c);
        Array.Clear(_visited);
        Work += _visited.Length / 64;
        _reached.Clear();
        Array.ForEach(from.Positions, Visit);
        while (_pending.TryPop(out int at))
        {
            Work++;
            Instruction instruction = program[at];
            switch (instruction.Operation)
            {
                case Operation.Character when c != End && instruction.Set.Contains(c):
                    _reached.Add(at + 1);
                    break;
                case Operation.Jump:
                    Visit(instruction.Target);
                    break;
                case Operation.Fork:
                    Visit(instruction.Target);
                    Visit(at + 1);
                    break;
                case Operation.AtStart when from.Previous == Previous.Nothing:
                case Operation.AtEnd when c == End:
                case Operation.AtWordBoundary when isBoundary:
                case Operation.NotAtWordBoundary when !isBoundary:
                    Visit(at + 1);
                    break;
            }
        }

        return _visited[^1];
    }

    private void Visit(int at)
    {
        if (!_visited[at])
        {
            _visited[at] = true;
            _pending.Push(at);
        }
    }

    /// <summary>All positions in the program that the characters so far lead to.</summary>
    private sealed class State(int[] positions, Previous previous)
    {
        public int[] Positions => positions;

        public Previous Previous => previous;

        public State?[] Next { get; } = new State?[Alphabet];

        public bool? Accepts { get; set; }

        public override bool Equals(object? obj) => obj is State other && previous == other.Previous && positions.AsSpan().SequenceEqual(other.Positions);

        public override int GetHashCode()
        {
            HashCode hash = new();
            hash.AddBytes(MemoryMarshal.AsBytes(positions.AsSpan()));
            return hash.ToHashCode();
        }
    }
}
