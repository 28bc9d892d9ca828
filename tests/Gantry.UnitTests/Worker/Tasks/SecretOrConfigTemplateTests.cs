using System.Text;
using Gantry.Model.Services;

namespace Gantry.UnitTests.Worker.Tasks;

/// <summary>Tests the placeholders of a templated secret or config, and the text around them.</summary>
public sealed class SecretOrConfigTemplateTests
{
    [Theory]
    [InlineData("a {{.Task.Slot}} b", "a [Field .Task.Slot] b")]
    [InlineData(
        "{{ env \"X\" }}{{secret `db pass`}}{{config \"/etc/x\"}}",
        "[Variable X][Secret db pass][Config /etc/x]"
    )]
    [InlineData(
        "{{.Service.Labels.zone}}{{index .Service.Labels \"a.b\"}}{{.Service.Labels}}",
        "[Label zone][Label a.b][Labels ]"
    )]
    [InlineData("{{\"{{\"}}x{{`}}`}}", "[Text {{]x[Text }}]")]
    [InlineData("a \n {{- .Node.ID -}} \n b", "a[Field .Node.ID]b")]
    [InlineData("a{{/* }} */}}b {{- /* c */ -}} d", "a[Text ]b[Text ]d")]
    [InlineData("a }} b { { c", "a }} b { { c")]
    [InlineData("{{range .Task.Slot}}x{{end}}", "[Unsupported ]x[Unsupported ]")]
    [InlineData("{{if .Task.Slot}}x", "[Unsupported ]x")]
    [InlineData("{{if eq (env \"A\") (env \"B\")}}x{{else}}{{.Task.ID}}{{end}}", "[Field .Task.ID]")]
    [InlineData("{{.Task.Slot | printf \"%s}}\"}}.", "[Unsupported ].")]
    [InlineData("{{env \"a\\n\"}}{{env X}}{{}}{{.}}", "[Unsupported ][Unsupported ][Unsupported ][Unsupported ]")]
    [InlineData("a{{env \"X\"", "a[Unclosed ]")]
    public async Task Placeholders_are_parsed_as_in_Go_templates(string value, string expected)
    {
        var expanded = await SecretOrConfigTemplate
            .Parse(Encoding.UTF8.GetBytes(value))
            .ExpandAsync(p => Task.FromResult(Encoding.UTF8.GetBytes($"[{p.Kind} {p.Name}]")));

        Assert.Equal(expected, Encoding.UTF8.GetString(expanded));
    }

    [Fact]
    public async Task Binary_content_is_left_unchanged()
    {
        byte[] value = [0, 255, .. "{{env \"ü\"}}"u8, 128, 10];

        var template = SecretOrConfigTemplate.Parse(value);

        Assert.Equal("ü", Assert.Single(template.Placeholders).Name);
        Assert.Equal([0, 255, 7, 128, 10], await template.ExpandAsync(_ => Task.FromResult<byte[]>([7])));
    }

    [Fact]
    public void A_placeholder_records_its_line_number()
    {
        var placeholders = SecretOrConfigTemplate.Parse("{{.Task.ID}}\n\n x {{range\n.X}}"u8).Placeholders;

        Assert.Equal([(1, "{{.Task.ID}}"), (3, "{{range\n.X}}")], placeholders.Select(p => (p.Line, p.Written)));
    }
}
