using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

/// <summary>
/// S21, S22 and S23: files crafted to exhaust time or memory, or to gain unauthorized access.
/// </summary>
public sealed class HostileYamlTests
{
    public static TheoryData<string, string> Bombs => [.. ComposeBombs.Texts];

    [Theory]
    [MemberData(nameof(Bombs))]
    public void Refuses_a_bomb_with_a_short_message(string name, string code)
    {
        var bundle = ComposeBombs.CreateText(name);

        var result = ComposeReader.Read("s", bundle);

        Assert.Contains(Assert.IsType<ComposeReadResult.ValidationFailure>(result).Problems, p => p.Code == code);
        Assert.True(ComposeProblemFormatter.Write(result.Problems(), bundle).Length < 200_000);
    }

    [Theory]
    [InlineData("!!binary gIGC", "!!binary")]
    [InlineData("!!binary a", "!!binary")]
    [InlineData("!!binary [a]", "!!binary")]
    [InlineData("!!timestamp tomorrow", "!!timestamp")]
    [InlineData("!!merge <<", "!!merge")]
    [InlineData("!!bool maybe", "!!bool")]
    [InlineData("!!null x", "!!null")]
    [InlineData("!!map [a]", "!!map")]
    [InlineData("!!seq {a: b}", "!!seq")]
    [InlineData("!!str [a]", "!!str")]
    [InlineData("!System.Diagnostics.Process {}", "!System.Diagnostics.Process")]
    [InlineData("!!python/object:os.system ls", "!!python/object:os.system")]
    [InlineData("!mine x", "!mine")]
    [InlineData("!<tag:example.com,2026:x> y", "tag:example.com,2026:x")]
    [InlineData("!!int abc", "!!int")]
    [InlineData("!!set {a}", "!!set")]
    public void Refuses_a_tag_by_name(string value, string tag)
    {
        var problem = Assert.Single(ComposeText.Web($"command: {value}").Problems());

        Assert.Equal("yaml_tag", problem.Code);
        Assert.Contains(tag, problem.Message, StringComparison.Ordinal);
        Assert.Equal((4, 14), (problem.Line, problem.Column));
    }

    [Fact]
    public void Refuses_a_lone_surrogate_whether_literal_or_escaped()
    {
        var raw = Assert.Single(
            ComposeText.Read("services:\n  web: {image: a, user: \"x" + (char)0xD83D + "\"}").Problems()
        );
        var escaped = Assert.Single(ComposeText.Read("services:\n  web: {image: a, user: \"x\\uD83D\"}").Problems());

        Assert.Equal(("yaml_syntax", 2, 27), (raw.Code, raw.Line, raw.Column));
        Assert.Equal(("yaml_syntax", 2), (escaped.Code, escaped.Line));
    }

    [Theory]
    [InlineData("!!str 0022", "0022")]
    [InlineData("!!str null", "null")]
    [InlineData("!!str", "")]
    [InlineData("!!int \"80\"", "80")]
    [InlineData("!!float 1", "1")]
    [InlineData("!!bool \"true\"", "true")]
    [InlineData("!!binary aGk=", "hi")]
    [InlineData("!!binary |\n        aGk\n        =", "hi")]
    [InlineData("!!timestamp 2026-01-02", "2026-01-02")]
    [InlineData("!!timestamp \"2026-01-02T03:04:05.6Z\"", "2026-01-02T03:04:05.6Z")]
    public void Core_tags_set_the_type_of_a_scalar(string value, string expected) =>
        Assert.Equal(expected, ComposeText.Web($"environment:\n  A: {value}").Service().Container.Environment["A"]);

    [Theory]
    [InlineData("!!map {a: !!null \"\", b: !!str \"\"}")]
    [InlineData("!!seq [a, b=]")]
    public void Core_tags_set_the_type_of_a_collection(string value) =>
        Assert.Equal(
            [KeyValuePair.Create("b", "")],
            ComposeText.Web($"environment: {value}").Service().Container.Environment
        );

    [Theory]
    [InlineData("<<")]
    [InlineData("!!merge <<")]
    [InlineData("!!merge \"<<\"")]
    public void Mappings_are_merged_with_and_without_the_tag_of_the_merge_key(string key)
    {
        var stack = ComposeText.Read(
            $"x-a: &a {{A: merged}}\nservices:\n  web:\n    image: a\n    environment:\n      {key}: *a\n      B: own\n"
        );

        Assert.Equal("merged", stack.Service().Container.Environment["A"]);
        Assert.Equal("own", stack.Service().Container.Environment["B"]);
    }

    [Theory]
    [InlineData("\"<<\"")]
    [InlineData("!!str <<")]
    public void A_merge_key_tagged_as_a_string_is_an_ordinary_key(string key) =>
        Assert.Equal("b", ComposeText.Web($"labels: {{{key}: b}}").Service().Container.Labels["<<"]);

    [Fact]
    public void Variables_are_not_read_from_the_process_environment()
    {
        Assert.NotNull(Environment.GetEnvironmentVariable("PATH"));

        var web = ComposeText.Web("environment: {A: '[${PATH}]', PATH: }").Service();

        Assert.Equal("[]", web.Container.Environment["A"]);
        Assert.False(web.Container.Environment.ContainsKey("PATH"));
    }

    [Fact]
    public void A_command_in_a_default_stays_text() =>
        Assert.Equal("$(id)", ComposeText.Web("environment: {A: '${X:-$(id)}'}").Service().Container.Environment["A"]);

    [Theory]
    [InlineData("a.a-", '!')]
    [InlineData("a/a--", '!')]
    [InlineData("aaaa", ':')]
    [InlineData("a.a.", '/')]
    public void An_almost_valid_image_name_is_refused(string piece, char end)
    {
        var image = string.Concat(Enumerable.Repeat(piece, 50_000)) + end;

        var problems = ComposeText.Read($"services: {{web: {{image: '{image}'}}}}").Problems();

        Assert.Contains(problems, p => p.Code == "bad_image");
    }
}
