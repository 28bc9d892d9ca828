using Gantry.Model.Ids;
using Gantry.Model.Users;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Planning.Conditions;

/// <summary>The token expires on day 90.</summary>
public sealed class TokenConditionsTests
{
    [Theory]
    [InlineData(CredentialPurpose.Automation, true, 89, true, false)]
    [InlineData(CredentialPurpose.Automation, true, 96, true, false)]
    [InlineData(CredentialPurpose.Automation, true, 97, false, true)]
    [InlineData(CredentialPurpose.Automation, false, 89, false, false)]
    [InlineData(CredentialPurpose.Automation, false, 90, false, true)]
    [InlineData(CredentialPurpose.CliLogin, true, 89, false, false)]
    [InlineData(CredentialPurpose.Job, true, 89, false, false)]
    [InlineData(CredentialPurpose.Automation, true, 10, false, false)]
    public void Only_the_expiry_of_a_token_that_a_program_relies_on_is_a_condition(
        CredentialPurpose purpose,
        bool isUsed,
        int day,
        bool isShown,
        bool isForgotten
    )
    {
        var sample = new SampleState();
        var start = SampleObjects.Time;
        var token = sample.Put(
            new Credential(default, CredentialKind.Token, "ann", "ci", start, start.AddDays(90))
            {
                Purpose = purpose,
                LastUsedAt = isUsed ? start : null,
            }
        );

        Assert.Equal(isShown, TokenConditions.Derive(sample.State, start.AddDays(day)).Any());
        Assert.Equal(isForgotten, TokenConditions.IsForgotten(token, start.AddDays(day)));
    }

    [Theory]
    [InlineData("ci", false)]
    [InlineData("other", true)]
    public void Only_a_later_token_of_the_same_name_ends_the_condition(string name, bool isShown)
    {
        var (sample, start) = (new SampleState(), SampleObjects.Time);
        var token = sample.Put(
            new Credential(default, CredentialKind.Token, "ann", "ci", start, start.AddDays(90))
            {
                Purpose = CredentialPurpose.Automation,
                LastUsedAt = start,
            }
        );
        sample.Put(
            token with
            {
                Id = IdGenerator.CreateSeeded(1).CreateCredentialId(),
                Name = name,
                ExpiresAt = start.AddDays(700),
            }
        );

        Assert.Equal(isShown, TokenConditions.Derive(sample.State, start.AddDays(89)).Any());
    }
}
