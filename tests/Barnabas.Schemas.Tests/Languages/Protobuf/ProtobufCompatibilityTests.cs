using Barnabas.Schemas.Languages.Protobuf;

namespace Barnabas.Schemas.Tests.Languages.Protobuf;

public sealed class ProtobufCompatibilityTests
{
    [Theory]
    [InlineData("int32 a = 1; string b = 2;", "int32 renamed = 1; bool c = 3;", null)]
    [InlineData(
        "int32 a = 1; bool b = 2; sint32 c = 3; fixed32 d = 4; string e = 5;", "uint64 a = 1; E b = 2; sint64 c = 3; sfixed32 d = 4; bytes e = 5;", null)]
    [InlineData("string a = 1; A b = 2; int32 c = 3;", "repeated string a = 1; repeated A b = 2; optional int32 c = 3;", null)]
    [InlineData("M next = 1; map<string, A> a = 2;", "M next = 1; map<string, A> renamed = 2;", null)]
    [InlineData("int32 a = 1;", "oneof o { int32 a = 1; int32 b = 2; }", null)]
    [InlineData("oneof o { int32 a = 1; int32 b = 2; }", "oneof renamed { int32 a = 1; int32 b = 2; int32 c = 3; }", null)]
    [InlineData("int32 a = 1;", "sint32 a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a")]
    [InlineData("float a = 1;", "double a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a")]
    [InlineData("map<string, int32> a = 1;", "map<string, string> a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a.value")]
    [InlineData("map<string, int32> a = 1;", "message P { string k = 1; int64 v = 2; } repeated P a = 1;", null)]
    [InlineData("map<string, int32> a = 1;", "message P { string k = 1; float v = 2; } repeated P a = 1;", "FIELD_SCALAR_KIND_CHANGED M.P.v")]
    [InlineData("map<string, int32> a = 1;", "message P { string k = 1; int32 v = 2; } P a = 1;", "FIELD_KIND_CHANGED M.a")]
    [InlineData("map<string, int32> a = 1;", "repeated A a = 1;", "FIELD_KIND_CHANGED M.a")]
    [InlineData("bytes a = 1;", "A a = 1;", "FIELD_KIND_CHANGED M.a")]
    [InlineData("A a = 1;", "M a = 1;", "FIELD_NAMED_TYPE_CHANGED M.a")]
    [InlineData("repeated int32 a = 1;", "int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED M.a")]
    [InlineData("message N {}", "", "MESSAGE_REMOVED M.N")]
    [InlineData("oneof o { int32 a = 1; int32 b = 2; }", "oneof o { int32 a = 1; }", "ONEOF_FIELD_REMOVED M.b")]
    [InlineData("int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF M.o")]
    [InlineData("int32 a = 1; oneof o { int32 b = 2; }", "oneof o { int32 a = 1; int32 b = 2; }", "FIELD_MOVED_TO_EXISTING_ONEOF M.o")]
    public void Fields_are_compared_by_number(string written, string read, string? problem)
    {
        // The package changes too, which is allowed.
        static string File(string package, string body) => $"syntax = \"proto3\"; package {package}; message M {{ {body} }} message A {{}} enum E {{ X = 0; }}";

        Assert.Equal(problem is null ? [] : [problem], Problems(File("v1", written), File("v2", read)));
    }

    [Theory]
    [InlineData("", "required int32 a = 1;", "REQUIRED_FIELD_ADDED M.a")]
    [InlineData("optional int32 a = 1;", "required int32 a = 1;", "REQUIRED_FIELD_ADDED M.a")]
    [InlineData("required int32 a = 1;", "", "REQUIRED_FIELD_REMOVED M.a")]
    [InlineData("required int32 a = 1;", "optional int32 a = 1;", null)]
    public void Required_fields_cannot_come_or_go(string written, string read, string? problem) =>
        Assert.Equal(problem is null ? [] : [problem], Problems($"message M {{ {written} }}", $"message M {{ {read} }}"));

    [Fact]
    public void A_change_in_a_reference_is_found_and_explained()
    {
        static ProtobufSchema With(string type) =>
            ProtobufSchema.Parse("import \"c\"; message M { optional c.C c = 1; }", [new("c", $"package c; message C {{ optional {type} id = 7; }}")]);

        var problem = Assert.Single(With("string").CheckReading(With("int64")));

        Assert.Equal("c.C.id", problem.Path);
        Assert.StartsWith("Field 7 (id) is string for the reader, but int64 for the writer.", problem.Description);
    }

    private static string[] Problems(string writer, string reader) =>
        [.. ProtobufSchema.Parse(reader, []).CheckReading(ProtobufSchema.Parse(writer, [])).Select(problem => $"{problem.Rule} {problem.Path}")];
}
