using System.Text;

namespace Barnabas.Schemas.Languages.Protobuf;

/// <summary>
/// Feeds <c>.proto</c> text to protobuf-net's parser, one statement per line, and guards that parser: it recurses without a limit, takes quadratic
/// time in a block, and carries on after errors. Imports and options are kept here, and options are replaced by their index, because protobuf-net
/// rejects some valid ones (<c>import weak</c>, <c>1e+9</c>) and changes others (emoji, <c>1.5e30</c>).
/// </summary>
/// <param name="text">The file.</param>
/// <param name="hasFailed">Whether the parser has reported an error, which ends the input.</param>
/// <param name="spend">Receives the steps that each declaration will cost.</param>
internal sealed class DeclarationReader(string text, Func<bool> hasFailed, Action<long> spend) : TextReader
{
    private readonly ProtoLexer _lexer = new(text);
    private readonly List<int> _lines = [];
    private readonly Stack<Block> _blocks = new([new Block(isEnum: false)]);

    public List<ProtoImport> Imports { get; } = [];

    public List<List<OptionSyntax>> Options { get; } = [];

    /// <summary>The line of the file on which a line that the parser has read begins.</summary>
    public int OriginalLine(int line) => _lines.Count == 0 ? 1 : _lines[Math.Clamp(line - 1, 0, _lines.Count - 1)];

    public override string? ReadLine()
    {
        if (_lexer.Next.Kind == TokenKind.End || hasFailed())
        {
            return null;
        }

        var first = _lexer.Take();
        _lines.Add(_lexer.Line);
        if (first.Text == "option")
        {
            Options.Add([OptionSyntax.Parse(_lexer)]);
            _lexer.Expect(";");
            return $"option (o) = {Options.Count - 1};";
        }

        if (first.Text == "import" && _blocks.Count == 1)
        {
            spend(ProtobufLimits.StepsPerDeclaration);
            string? modifier = _lexer.Next.Text is "public" or "weak" or "option" ? _lexer.Take().Text : null;
            Imports.Add(new(Encoding.UTF8.GetString(_lexer.Expect(TokenKind.String, "the name of a file").Bytes!), modifier));
            _lexer.Expect(";");
            return ";";
        }

        return ReadDeclaration(first);
    }

    private string ReadDeclaration(Token first)
    {
        var line = new StringBuilder();
        var block = _blocks.Peek();
        bool isEnum = first.Text == "enum" || (first.Text is "export" or "local" && _lexer.Next.Text == "enum");
        for (var token = first; token.Kind != TokenKind.End; token = _lexer.Take())
        {
            line.Append(token.Text == "[" ? ReadOptionList() : token.Text);
            if (token.Text is ";" or "{" or "}")
            {
                Count(block, first, token, isEnum);
                break;
            }

            if (token.Kind == TokenKind.String && token.Text.Contains('\\'))
            {
                throw _lexer.Error("A string that needs escape sequences is not valid here.");
            }

            if (token.Text == "," && first.Text != "map")
            {
                Count(block, first, token, isEnum);
            }

            line.Append(ContinuesName(token) ? "" : " ");
        }

        return line.ToString();
    }

    /// <summary>A long name may be broken before or after a dot.</summary>
    private bool ContinuesName(Token token) => token.Kind == TokenKind.Name && _lexer.Next.Kind == TokenKind.Name
        && (token.Text.EndsWith('.')
            || (_lexer.Next.Text.StartsWith('.') && token.Text is not ("optional" or "required" or "repeated" or "stream" or "extend")));

    private void Count(Block block, Token first, Token last, bool isEnum)
    {
        if (first.Text is not (";" or "}"))
        {
            spend(Math.Max(ProtobufLimits.StepsPerDeclaration, block.IsEnum && first.Text != "reserved" ? 0 : block.Declarations));
            block.Declarations++;
        }

        if (last.Text == "{")
        {
            // The fields of these two belong to the enclosing block.
            _blocks.Push(first.Text is "oneof" or "extend" ? block : new(isEnum));
            if (_blocks.Count > ProtobufLimits.Nesting + 1)
            {
                throw _lexer.Error($"Declarations are nested more than {ProtobufLimits.Nesting} levels deep.");
            }
        }
        else if (last.Text == "}")
        {
            _ = _blocks.Count > 1 ? _blocks.Pop() : throw new InvalidSchemaException($"Line {_lexer.Line}: This '}}' closes nothing.");
        }
    }

    private string ReadOptionList()
    {
        var options = new List<OptionSyntax>();
        do
        {
            options.Add(OptionSyntax.Parse(_lexer));
        }
        while (_lexer.TakeIf(",") && _lexer.Next.Text != "]");

        _lexer.Expect("]");
        Options.Add(options);
        return $"[(o) = {Options.Count - 1}]";
    }

    private sealed class Block(bool isEnum)
    {
        public bool IsEnum => isEnum;

        public int Declarations { get; set; }
    }
}
