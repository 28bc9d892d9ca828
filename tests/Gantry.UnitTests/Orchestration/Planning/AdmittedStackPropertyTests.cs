using Gantry.Compose;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Planning.Explaining;
using Gantry.Testing;
using Gantry.Testing.Compose;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Orchestration.Planning;

/// <summary>Runs reconcile rounds, without their isolation, on random changes whose names are chosen to collide.</summary>
public sealed class AdmittedStackPropertyTests
{
    private const int Steps = 40;

    private static readonly string[] Stacks = ["a", "a_b", "a_b_c", "a-b"];
    private static readonly string[] Services =
    [
        "c",
        "b_c",
        "B_c",
        "b_c_c",
        "c_c",
        "c.1",
        "c-pre-deploy",
        "b_c-pre-deploy",
    ];
    private static readonly string[] Resources = ["c", "b_c", "default", "b_default", "a_b_c", "c_1"];

    /// <summary><c>OTHER</c> is an earlier service of the file, and <c>RESOURCE</c> its volume and its network.</summary>
    private static readonly string[] Keys =
    [
        "depends_on: {OTHER: {condition: service_started, restart: true}}",
        "depends_on: {OTHER: {condition: service_completed_successfully}}",
        "network_mode: 'service:OTHER'",
        "volumes_from: [OTHER]",
        "volumes: ['RESOURCE:/data']",
        "volumes: [/c]",
        "networks: {RESOURCE: {aliases: [c, a_b_c]}}",
        "hostname: c",
        "ports: ['80']",
        "ports: ['30000:80']",
        "deploy: {mode: global}",
        "deploy: {replicas: 2}",
        "deploy: {mode: replicated-job}",
        "x-gantry: {cron: {schedule: '* * * * *'}}",
        "x-gantry: {release: {pre_deploy: migrate}}",
        "x-gantry: {affinity: [OTHER]}",
    ];

    private static readonly string[] Declarations = ["{}", "{}", "{name: a_b_c}", "{external: true, name: a_b_c}"];
    private static readonly Caller Operator = new("ann", AccessLevel.Operate);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_admitted_change_makes_a_round_throw_or_keeps_it_from_converging()
    {
        HashSet<string> admitted = [];
        for (var seed = 0; seed < (LongRun.IsEnabled ? 300 : 40); seed++)
        {
            List<string> story = [];
            var failure = await Record.ExceptionAsync(() => RunAsync(seed, story, admitted));
            Assert.True(failure is null, $"Seed {seed}:\n{string.Join('\n', story)}\n{failure}");
        }

        Assert.Empty(Keys.Except(admitted));
    }

    [Fact]
    public async Task Services_that_restart_with_each_other_after_a_rollback_come_to_rest()
    {
        await using var rig = await OpenAsync();
        foreach (var (first, second) in new[] { ("a", "b"), ("b", "a") })
        {
            var dependency = Keys[0].Replace("OTHER", first, StringComparison.Ordinal);
            var file = $"services:\n  {first}: {{image: one}}\n  {second}: {{image: two, {dependency}}}";
            await rig.DeployAsync(ComposeReader.Read("shop", ComposeText.Bundle(file)).AssertAccepted());
        }

        await rig.ApplyAsync(context =>
            RollBackServiceOperation.Apply(context, rig.Service("b").Id, ServiceEtagPrecondition.None, Operator)
        );

        Assert.Equal(2, rig.State.Tasks.Count(task => task.IsInService));
    }

    private static async Task<ChangeRig> OpenAsync()
    {
        var rig = await ChangeRig.OpenAsync();
        foreach (var node in (string[])["one", "two"])
            await rig.AddNodeAsync(
                node,
                new ReportedNodeProperties("linux", "amd64", "26.1.0", "1.45", 4, 8L << 30, 0)
            );
        return rig;
    }

    private static async Task RunAsync(int seed, List<string> story, HashSet<string> admitted)
    {
        var (random, ids, now) = (new Random(seed), IdGenerator.CreateSeeded(100 + seed), ConvergedCluster.Now);
        await using var rig = await OpenAsync();
        for (var step = 0; step < Steps; step++)
        {
            now += TimeSpan.FromSeconds(random.Next(1, 40));
            var (tx, keys) = (rig.Store.Begin(), new List<string>());
            var (text, outcome) = Change(new ChangeContext(tx, new Actor("ann"), now, ids), random, keys);
            if (outcome is not { IsRefusal: false })
                continue;
            await rig.Store.CommitAsync(tx, Ct);
            admitted.UnionWith(keys);

            // The next change often arrives before this one is carried out.
            var rounds = random.Next(5);
            story.Add($"{text}, then {rounds} rounds");
            await AdvanceAsync(rounds);
            foreach (var service in rig.State.Services)
                ServiceExplainer.Explain(rig.State, service, now);
        }

        Assert.True(await AdvanceAsync(rounds: 200), "The rounds do not converge.");
        Assert.All(rig.State.Stacks, stack =>
            Assert.Equal((false, stack.Revision), (stack.IsRemoved, stack.AppliedRevision))
        );

        // Returns whether nothing is left to do.
        async Task<bool> AdvanceAsync(int rounds)
        {
            for (var round = 0; round < rounds; round++)
            {
                // The tasks of a slot are ordered by the time of their creation.
                now += TimeSpan.FromMilliseconds(1);
                var before = rig.State.Revision;
                await rig.Store.UpdateAsync(tx => ReconcileRound.Advance(tx, ReconcileScope.Everything, now, ids), Ct);
                await rig.Store.UpdateAsync(tx => WorkerSimulator.Apply(tx, tx.State.Tasks, now), Ct);
                ClusterConditions.Derive(rig.State, new ManagerObservations(now, []));
                if (rig.State.Revision == before)
                    return true;
            }

            return false;
        }
    }

    private static (string Text, StackChangeOutcome? Outcome) Change(
        ChangeContext context,
        Random random,
        List<string> keys
    )
    {
        var (stack, any, flag) = (Pick(random, Stacks), StackEtagPrecondition.None, random.Next(2) == 0);
        var service = context.Tx.State.GetServices(stack).OrderBy(_ => random.Next()).FirstOrDefault();
        return random.Next(12) switch
        {
            0 => ($"remove {stack}", RemoveStackOperation.Apply(context, stack, volumes: false, any)),
            1 => (
                $"stop {stack}: {flag}",
                flag
                    ? StopStackOperation.Stop(context, stack, [], any)
                    : StopStackOperation.Start(context, stack, [], any)
            ),
            2 => (
                $"roll back {stack}",
                RollBackStackOperation.Apply(
                    context,
                    new StackAdmissionChecks([]),
                    new(stack, null, flag, []),
                    any,
                    Operator
                )
            ),
            3 or 4 when service is not null => (
                $"roll back {service.Name} of {stack}",
                RollBackServiceOperation.Apply(context, service.Id, ServiceEtagPrecondition.None, Operator)
            ),
            _ => Deploy(context, stack, CreateFile(random, keys), prune: flag),
        };
    }

    private static (string, StackChangeOutcome?) Deploy(ChangeContext context, string stack, string file, bool prune) =>
        (
            $"{file}\ndeploy {stack}, prune: {prune}",
            ComposeReader.Read(stack, ComposeText.Bundle(file)) is ComposeReadResult.ValidStack valid
                ? ChangeRig
                    .Deployer()
                    .Apply(context, new PreparedStackDeployment(valid.Stack, [], [], prune, StackEtagPrecondition.None))
                : null
        );

    private static string CreateFile(Random random, List<string> used)
    {
        var (names, resource) = (random.GetItems(Services, 3).Distinct().ToArray(), Pick(random, Resources));
        List<string> lines = ["services:"];
        foreach (var (index, name) in names.Index())
        {
            var keys = random
                .GetItems(Keys, 2)
                .Where(key => index > 0 || !key.Contains("OTHER", StringComparison.Ordinal))
                .DistinctBy(key => key.Split(':')[0])
                .ToList();
            used.AddRange(keys);
            lines.Add(
                $"  {name}: {{image: 'app:{random.Next(2)}', {string.Join(", ", keys)}}}"
                    .Replace("OTHER", names[random.Next(index)], StringComparison.Ordinal)
                    .Replace("RESOURCE", resource, StringComparison.Ordinal)
            );
        }

        lines.Add($"volumes: {{{resource}: {Pick(random, Declarations)}}}");
        lines.Add($"networks: {{{resource}: {Pick(random, Declarations)}}}");
        return string.Join('\n', lines);
    }

    private static string Pick(Random random, string[] choices) => choices[random.Next(choices.Length)];
}
