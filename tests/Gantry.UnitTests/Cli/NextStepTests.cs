using System.CommandLine.Parsing;
using System.Reflection;
using Gantry.Cli;
using Gantry.Cli.Commands;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli;

public sealed class NextStepTests
{
    private static readonly Dictionary<Type, object> Samples = new()
    {
        [typeof(string)] = "shop",
        [typeof(int)] = 7,
        [typeof(bool)] = true,
        [typeof(IEnumerable<string>)] = new[] { "empty-start:shop_data" },
    };

    public static TheoryData<string> Commands =>
        [
            .. new[] { typeof(NextSteps), typeof(DataNextSteps) }
                .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static))
                .Select(CreateCommand)
                .Distinct(),
        ];

    [Theory]
    [MemberData(nameof(Commands))]
    public void The_command_line_accepts_each_command_that_a_refusal_advises(string command)
    {
        var environment = new CliRun().CreateEnvironment(Stream.Null, Stream.Null);
        var root = CommandTree.Create(environment, MachineCommands.AddTo, new CompletionNameProvider());
        var words = command.Split(' ').Select(word => word.Trim('\'')).ToArray();

        // Help would hide the errors of the other words.
        var parsed = root.Parse([.. words[1..].Where(word => word != "--help")]);

        Assert.Equal("gantry", words[0]);
        Assert.Empty(parsed.CommandResult.Command.Subcommands);
        Assert.Empty(parsed.UnmatchedTokens);
        Assert.DoesNotContain(parsed.Tokens, token => token.Type == TokenType.Argument && token.Value.StartsWith('-'));
        if (words is not [_, _, _, "--help"])
            Assert.Empty(parsed.Errors);
    }

    private static string CreateCommand(MethodInfo step) =>
        (
            (NextStep)
                step.Invoke(null, [.. step.GetParameters().Select(parameter => Samples[parameter.ParameterType])])!
        ).Command;
}
