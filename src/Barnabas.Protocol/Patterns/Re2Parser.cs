using System.Text;

namespace Barnabas.Protocol.Patterns;

/// <summary>Parses an expression in RE2 syntax, in time linear in its length. Created for each expression.</summary>
internal sealed class Re2Parser(string text)
{
    /// <summary>Any list of names that fits in a request stays below this. Only counted repetitions, which are written out, can exceed it.</summary>
    private const int MaxInstructions = 100_000;

    private const int DeepestNesting = 1000;
    private const int MaxRepetition = 1000;
    private const string MissingArgument = "missing argument to repetition operator";
    private const string NestedRepetition = "invalid nested repetition operator";
    private const string UnknownGroup = "invalid or unsupported group syntax";

    private readonly Re2Scanner _scanner = new(text);
    private readonly Stack<(bool Folds, List<PatternNode> Branches, List<PatternNode> Parts)> _outer = new();
    private readonly HashSet<string> _groupNames = new(StringComparer.Ordinal);
    private List<PatternNode> _branches = [];
    private List<PatternNode> _parts = [];
    private bool _folds;
    private bool _isRepeated;

    /// <summary>What is wrong with the expression; empty if it is valid.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Returns null if there is a <see cref="Error"/>.</summary>
    public PatternNode? Parse()
    {
        while (Error.Length == 0 && _scanner.TryNext(out int c))
        {
            Read(c);
        }

        if (Error.Length == 0 && _outer.Count > 0)
        {
            Fail("missing closing )");
        }

        return Error.Length == 0 && EndGroup() is var root && Fits(root) ? root : null;
    }

    private void Read(int c)
    {
        switch (c)
        {
            case '(':
                Open();
                break;
            case ')':
                Close();
                break;
            case '|':
                EndBranch();
                break;
            case '*' or '+' or '?':
                Repeat(c == '+' ? 1 : 0, c == '?' ? 1 : -1);
                break;
            case '{' when _scanner.TryReadRepetition(out int from, out int to):
                RepeatCounted(from, to);
                break;
            case '{':
                Atom(AsciiSet.Of('{'));
                // Kafka's library treats a brace that does not start a repetition as one here anyway.
                _isRepeated = true;
                break;
            case '^':
                Add(PatternNode.Of(Operation.AtStart));
                break;
            case '$':
                Add(PatternNode.Of(Operation.AtEnd));
                break;
            case '.':
                Atom(AsciiSet.All);
                break;
            case '[':
                Class();
                break;
            case '\\':
                Escape();
                break;
            default:
                Atom(AsciiSet.Range(c, c, _folds));
                break;
        }
    }

    private void Open()
    {
        if (_outer.Count == DeepestNesting)
        {
            Fail("groups are nested too deeply");
            return;
        }

        bool folds = _folds;
        if (_scanner.TrySkip("?") && !OpenSpecial(ref folds))
        {
            return;
        }

        _outer.Push((_folds, _branches, _parts));
        (_folds, _branches, _parts, _isRepeated) = (folds, [], [], false);
    }

    /// <returns>Whether a group opens. If not, the name or the flags are invalid, or the flags apply to the rest of the enclosing group.</returns>
    private bool OpenSpecial(ref bool folds)
    {
        if (_scanner.TrySkip("P<") || _scanner.TrySkip("<"))
        {
            if (!_scanner.TryReadGroupName(out string name))
            {
                return Fail("invalid named capture");
            }

            return _groupNames.Add(name) || Fail("duplicate capture group name");
        }

        bool sets = true;
        bool sawFlag = true;
        while (_scanner.TryNext(out int c))
        {
            switch (c)
            {
                case 'i':
                    folds = sets;
                    sawFlag = true;
                    break;
                case 'm' or 's' or 'U':
                    // Topic names have one line, and it does not matter which of several matches is found first.
                    sawFlag = true;
                    break;
                case '-' when sets:
                    (sets, sawFlag) = (false, false);
                    break;
                case ':' when sawFlag:
                    return true;
                case ')' when sawFlag:
                    _folds = folds;
                    _isRepeated = false;
                    return false;
                default:
                    return Fail(UnknownGroup);
            }
        }

        return Fail(UnknownGroup);
    }

    private void Close()
    {
        if (!_outer.TryPop(out var outer))
        {
            Fail("missing opening (");
            return;
        }

        PatternNode group = EndGroup();
        (_folds, _branches, _parts) = outer;
        Add(group);
    }

    private void EndBranch()
    {
        _branches.Add(PatternNode.SequenceOf(_parts));
        _parts.Clear();
        _isRepeated = false;
    }

    private PatternNode EndGroup()
    {
        EndBranch();
        return PatternNode.ChoiceOf(_branches);
    }

    private void Repeat(int from, int to)
    {
        if (_parts.Count == 0 || _isRepeated)
        {
            Fail(_parts.Count > 0 ? NestedRepetition : MissingArgument);
            return;
        }

        _scanner.TrySkip("?");
        _parts[^1] = _parts[^1].Repeated(from, to);
        _isRepeated = Fits(_parts[^1]);
    }

    private void RepeatCounted(int from, int to)
    {
        if (from > MaxRepetition || to > MaxRepetition || (to >= 0 && from > to))
        {
            Fail("invalid repeat count");
            return;
        }

        Repeat(from, to);
    }

    private void Class()
    {
        if (_scanner.TryReadClass(_folds, out AsciiSet set, out string error))
        {
            Atom(set);
        }
        else
        {
            Fail(error);
        }
    }

    private void Escape()
    {
        if (_scanner.TrySkip("A"))
        {
            Add(PatternNode.Of(Operation.AtStart));
        }
        else if (_scanner.TrySkip("z"))
        {
            Add(PatternNode.Of(Operation.AtEnd));
        }
        else if (_scanner.TrySkip("b"))
        {
            Add(PatternNode.Of(Operation.AtWordBoundary));
        }
        else if (_scanner.TrySkip("B"))
        {
            Add(PatternNode.Of(Operation.NotAtWordBoundary));
        }
        else if (_scanner.TrySkip("Q"))
        {
            foreach (Rune rune in _scanner.ReadQuoted().EnumerateRunes())
            {
                Atom(AsciiSet.Range(rune.Value, rune.Value, _folds));
            }
        }
        else if (_scanner.TryReadEscapedSet(_folds, out AsciiSet set, out string error))
        {
            Atom(set);
        }
        else if (error.Length > 0 || !_scanner.TryReadEscapedCharacter(out int c, out error))
        {
            Fail(error);
        }
        else
        {
            Atom(AsciiSet.Range(c, c, _folds));
        }
    }

    private void Atom(AsciiSet set) => Add(PatternNode.Of(set));

    private void Add(PatternNode part)
    {
        _parts.Add(part);
        _isRepeated = false;
    }

    private bool Fits(PatternNode node) =>
        node.Size <= MaxInstructions || Fail($"expression too large (more than {MaxInstructions} steps with its repetitions written out)");

    private bool Fail(string error)
    {
        Error = $"{error} at {_scanner.Position}";
        return false;
    }
}
