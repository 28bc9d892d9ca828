using System.Net;
using Gantry.Testing;
using Gantry.Testing.Dns;
using Gantry.Worker.Dns;

namespace Gantry.UnitTests.Dns;

public sealed class UpstreamQueryForwarderTests
{
    private static readonly byte[] Question = DnsPackets.Question("example.com", id: 5);

    private readonly ManualTime _time = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_query_gets_a_different_id()
    {
        var ids = new HashSet<int>();
        await using var upstream = new FakeUpstream(
            (question, _) =>
            {
                ids.Add((question[0] << 8) | question[1]);
                return [DnsPackets.Answer(question, IPAddress.Parse("192.0.2.1"))];
            }
        );
        var resolvers = new UpstreamQueryForwarder(() => [upstream.EndPoint], _time);

        for (var i = 0; i < 20; i++)
            Assert.Equal(["192.0.2.1"], await QueryAsync(resolvers));

        Assert.True(ids.Count > 15, $"20 questions had {ids.Count} different ids.");
    }

    [Fact]
    public async Task Replies_with_a_mismatched_id_or_question_are_ignored()
    {
        await using var upstream = new FakeUpstream(
            (question, _) =>
            {
                var wrongId = DnsPackets.Answer(question, IPAddress.Parse("203.0.113.1"));
                wrongId[0] ^= 0x55;
                var otherQuestion = DnsPackets.Answer(
                    DnsPackets.Question("example.net"),
                    IPAddress.Parse("203.0.113.2")
                );
                question.AsSpan(0, 2).CopyTo(otherQuestion);
                var noReply = (byte[])question.Clone();
                return
                [
                    wrongId,
                    otherQuestion,
                    noReply,
                    [1],
                    DnsPackets.Answer(question, IPAddress.Parse("192.0.2.1")),
                ];
            }
        );

        Assert.Equal(["192.0.2.1"], await QueryAsync(new UpstreamQueryForwarder(() => [upstream.EndPoint], _time)));
    }

    [Fact]
    public async Task The_letter_case_of_a_repeated_question_does_not_matter()
    {
        await using var upstream = new FakeUpstream(
            (question, _) =>
            {
                var reply = DnsPackets.Answer(question, IPAddress.Parse("192.0.2.1"));
                reply[13] = (byte)char.ToUpperInvariant((char)reply[13]);
                return [reply];
            }
        );

        Assert.Equal(["192.0.2.1"], await QueryAsync(new UpstreamQueryForwarder(() => [upstream.EndPoint], _time)));
    }

    [Fact]
    public async Task An_unresponsive_server_times_out_once_and_is_then_tried_last()
    {
        await using var silent = new FakeUpstream((_, _) => []);
        await using var good = FakeUpstream.Knowing("192.0.2.1");
        var resolvers = new UpstreamQueryForwarder(() => [silent.EndPoint, good.EndPoint], _time);

        var first = QueryAsync(resolvers);
        await AdvanceUntilAsync(first);
        var second = await QueryAsync(resolvers);

        Assert.Equal(["192.0.2.1"], await first);
        Assert.Equal(["192.0.2.1"], second);
        Assert.Equal(1, silent.Asked);
    }

    [Fact]
    public async Task An_answer_counts_that_arrives_after_the_next_attempt_has_begun()
    {
        var isFirst = true;
        await using var slow = new FakeUpstream(
            (question, _) =>
            {
                if (!isFirst)
                    return [];
                isFirst = false;
                _time.Advance(TimeSpan.FromSeconds(2));
                return [DnsPackets.Answer(question, IPAddress.Parse("192.0.2.1"))];
            }
        );

        var query = QueryAsync(new UpstreamQueryForwarder(() => [slow.EndPoint], _time));

        Assert.Equal(["192.0.2.1"], await query.WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Ct));
    }

    [Fact]
    public async Task A_failing_server_is_no_longer_queried_when_another_one_answers()
    {
        await using var failing = new FakeUpstream(
            (question, _) =>
            {
                var reply = DnsPackets.Answer(question, IPAddress.Loopback, times: 0);
                reply[3] = (byte)ResponseCode.ServerFailure;
                return [reply];
            }
        );
        await using var good = FakeUpstream.Knowing("192.0.2.1");

        var answers = await QueryAsync(new UpstreamQueryForwarder(() => [failing.EndPoint, good.EndPoint], _time));

        Assert.Equal(["192.0.2.1"], answers);
    }

    [Fact]
    public async Task A_truncated_reply_is_retried_over_TCP()
    {
        await using var upstream = new FakeUpstream(
            (question, overTcp) =>
            {
                var reply = DnsPackets.Answer(question, IPAddress.Parse("192.0.2.1"), times: overTcp ? 100 : 0);
                reply[2] |= (byte)(overTcp ? 0 : 2);
                return [reply];
            }
        );

        Assert.Equal(100, (await QueryAsync(new UpstreamQueryForwarder(() => [upstream.EndPoint], _time)))!.Count);
    }

    [Fact]
    public async Task Forwarding_gives_up_after_three_tries_if_no_server_responds()
    {
        await using var silent = new FakeUpstream((_, _) => []);

        var requested = QueryAsync(new UpstreamQueryForwarder(() => [silent.EndPoint], _time));
        await AdvanceUntilAsync(requested);

        Assert.Null(await requested);
        Assert.Equal(3, silent.Asked);
        Assert.Null(await QueryAsync(new UpstreamQueryForwarder(() => [], _time)));
    }

    // The clock is simulated but the sockets are real, so advance time only while the query is pending.
    private async Task AdvanceUntilAsync(Task task)
    {
        while (!task.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(20));
            await Task.WhenAny(task, Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, Ct));
        }
    }

    private static async Task<IReadOnlyList<string>?> QueryAsync(UpstreamQueryForwarder resolvers) =>
        await resolvers.QueryAsync(Question, DnsPackets.Read(Question), [], Ct) is { } reply
            ? DnsPackets.ReadReply(reply).Answers
            : null;
}
