using Gantry.Compose;
using Gantry.Model.Services;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

/// <summary>Tests which Swarm templates are allowed and how they expand.</summary>
public sealed class SwarmTemplateTests
{
    private static readonly Dictionary<string, string> Values = SwarmPlaceholderExpander.Fields.ToDictionary(
        f => f,
        f => $"<{f[1..]}>"
    );

    [Theory]
    [InlineData("{{.Task.Slot}}", "<Task.Slot>")]
    [InlineData("a-{{ .Node.ID }}-{{.Service.Name}}z", "a-<Node.ID>-<Service.Name>z")]
    [InlineData("{{{.Task.ID}}}", "{<Task.ID>}")]
    [InlineData("{{ .Name }} {{.Task.Name}} {{ $labels.node }} {{", "{{ .Name }} <Task.Name> {{ $labels.node }} {{")]
    [InlineData("{{ .NodeName }} {{ $x.Node.ID }}", "{{ .NodeName }} {{ $x.Node.ID }}")]
    [InlineData(
        "{{.Node.Platform.OS}}/{{.Node.Platform.Architecture}} {{.Node.Hostname}} {{.Service.ID}}",
        "<Node.Platform.OS>/<Node.Platform.Architecture> <Node.Hostname> <Service.ID>"
    )]
    public void Expands_only_placeholders_that_start_with_a_Swarm_root_object(string text, string filled)
    {
        Assert.Null(SwarmPlaceholderExpander.FindFirstUnknown(text));
        Assert.Equal(filled, SwarmPlaceholderExpander.Fill(text, Values));
    }

    [Theory]
    [InlineData("a{{.Task.Slott}}b", "{{.Task.Slott}}")]
    [InlineData("{{ .Node.Labels.a }}", "{{ .Node.Labels.a }}")]
    [InlineData("{{if eq .Task.Slot \"1\"}}x", "{{if eq .Task.Slot \"1\"}}")]
    [InlineData("{{if eq .Task.Slot 1}}x{{end}}", "{{if eq .Task.Slot 1}}")]
    [InlineData("{{if (eq .Task.Slot}}x{{end}}", "{{if (eq .Task.Slot}}")]
    [InlineData("{{if .Task.Slot}}x{{end}}{{else}}", "{{else}}")]
    [InlineData("{{ .Task.Slot", "{{ .Task.Slot")]
    [InlineData("{{.Task}}", "{{.Task}}")]
    public void Reports_placeholders_that_cannot_be_expanded(string text, string unknown) =>
        Assert.Equal(unknown, SwarmPlaceholderExpander.FindFirstUnknown(text));

    [Fact]
    public void Labels_of_the_service_are_filled_in_when_the_file_is_read()
    {
        var web = ComposeText
            .Web(
                """
                hostname: '{{.Service.Labels.tier}}-{{.Task.Slot}}'
                environment:
                  STACK: '{{ index .Service.Labels "com.docker.stack.namespace" }}'
                  OTHERS: '{{ .Name }}'
                volumes: ['/data/{{index .Service.Labels "a.b"}}/{{.Task.Slot}}:/data']
                deploy: {labels: {tier: front, a.b: c}}
                """
            )
            .Service()
            .Container;

        Assert.Equal("front-{{.Task.Slot}}", web.Hostname);
        Assert.Equal(("s", "{{ .Name }}"), (web.Environment["STACK"], web.Environment["OTHERS"]));
        Assert.Equal("/data/c/{{.Task.Slot}}", Assert.Single(web.Mounts).Source);
    }

    [Fact]
    public void An_env_file_may_contain_only_known_templates()
    {
        var bundle = ComposeText.Bundle("services: {web: {image: a, env_file: a.env}}") with
        {
            Files = [new("a.env", "A={{.Task.Slot}}\nB={{.Task.Slott}}\n")],
        };

        var problem = Assert.Single(ComposeReader.Read("s", bundle).Problems());

        Assert.StartsWith(
            "services.web.environment.B contains the template '{{.Task.Slott}}', which Gantry does not support.",
            problem.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("v{{if eq .Task.Slot `1`}}a{{else if eq .Task.Slot \"2\"}}b{{else}}c{{end}}:80", "va:80 vb:80 vc:80")]
    [InlineData("{{if eq .Task.Slot `1` `3`}}ü{{.Task.Slot}}{{else}}-{{end}}", "ü1 - ü3")]
    [InlineData("{{if ne .Task.Slot `1`}}{{if not (eq .Task.Slot `2`)}}c{{else}}b{{end}}{{else}}a{{end}}", "a b c")]
    [InlineData(
        "x {{- if and (eq .Service.Labels.tier `db`) (or (eq .Task.Slot `2`) ``) -}} y {{- .Task.Slot -}} {{end}}",
        "x xy2 x"
    )]
    [InlineData("{{if eq (index .Service.Labels `tier`) `db`}}{{.Service.Labels.tier}}{{end}}", "db db db")]
    [InlineData("{{if .Up}}{{.Task.Slot}}{{end}}", "{{if .Up}}1{{end}} {{if .Up}}2{{end}} {{if .Up}}3{{end}}")]
    public void A_condition_is_decided_for_each_task(string template, string expected)
    {
        var text = ComposeText
            .Web($"environment: {{A: '{template}'}}\ndeploy: {{labels: {{tier: db}}}}")
            .Service()
            .Container.Environment["A"];

        var values = Enumerable
            .Range(1, 3)
            .Select(slot =>
                SwarmPlaceholderExpander.Expand(text, new Dictionary<string, string> { [".Task.Slot"] = $"{slot}" })
            );

        Assert.Null(SwarmPlaceholderExpander.FindFirstUnknown(text));
        Assert.Equal(expected, string.Join(' ', values));
    }

    [Fact]
    public void The_name_of_a_volume_cannot_depend_on_a_condition_about_the_task() =>
        Assert.IsType<ComposeReadResult.ValidationFailure>(
            ComposeText.Read(
                "services: {web: {image: a, volumes: ['v:/v']}}\nvolumes: {v: {name: 'v{{if eq .Task.Slot `1`}}a{{end}}'}}"
            )
        );
}
