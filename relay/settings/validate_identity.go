package settings

import "regexp"

// These patterns are the same as in the CRD.
var (
	awsRegion     = regexp.MustCompile(`^[a-z]+(-[a-z]+)+-[0-9]+$`)
	azureID       = regexp.MustCompile(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
	googleAccount = regexp.MustCompile(`^[a-z0-9-]+@[a-z0-9.-]+[.]gserviceaccount[.]com$`)
	gkeProvider   = regexp.MustCompile(`^identitynamespace:[a-z0-9.-]+[.]svc[.]id[.]goog:https://[a-zA-Z0-9./_:-]+$`)
	poolProvider  = regexp.MustCompile(`^//iam[.]googleapis[.]com/projects/[0-9]+/locations/global/` +
		`workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$`)
	cloudEndpoint = regexp.MustCompile(`^https://[a-zA-Z0-9.-]+(:[0-9]+)?/?$`)
)

// A token of Azure or Google is not bound to one host, so a server that is not verified could use
// the token elsewhere.
const needsVerifiedServer = "sends a token that other servers accept too, so the server must be verified: write tls.mode VerifyFull"

func (p *problems) databaseIdentity(i Identity, t TLS) {
	const path = "database.identity"
	p.identity(path, i)
	p.check(t.Mode != TLSDisable, path, "would send its token in cleartext: write another tls.mode")
	p.check(i.Azure == nil || t.Mode == TLSVerifyFull, path+".azure", needsVerifiedServer)
	// Cloud SQL's default certificate does not name the server's address, but its CA signs for this
	// one instance.
	trustsOnlyOwnCA := t.Mode == TLSVerifyCA && t.CAFile != ""
	p.check(i.Google == nil || t.Mode == TLSVerifyFull || trustsOnlyOwnCA, path+".google",
		needsVerifiedServer+", or VerifyCA with the instance's own CA")
}

// kafkaIdentity checks a cloud identity for Kafka. transportSecurity checks that TLS is on.
func (p *problems) kafkaIdentity(i Identity, t *TLS) {
	const path = "kafka.authentication.identity"
	p.identity(path, i)
	p.check(i.Azure == nil, path+".azure", "is only for the database")
	p.check(i.Google == nil || t == nil || t.Mode == TLSVerifyFull, path+".google", needsVerifiedServer)
}

func (p *problems) identity(path string, i Identity) {
	providers := 0
	if i.AWS != nil {
		providers++
		p.check(awsRegion.MatchString(i.AWS.Region), path+".aws.region", "must be a region, such as eu-central-1")
	}
	if i.Azure != nil {
		providers++
		p.azure(path+".azure", *i.Azure)
	}
	if i.Google != nil {
		providers++
		p.google(path+".google", *i.Google)
	}
	p.check(i.AWS == nil || i.CAFile == "", path+".caFile", "is only for azure and google")
	p.fileName(path+".caFile", i.CAFile)
	p.check(providers == 1, path, "write exactly one provider: aws, azure or google")
}

func (p *problems) azure(path string, a AzureIdentity) {
	p.check(azureID.MatchString(a.TenantID), path+".tenantID", "must be a UUID")
	p.check(azureID.MatchString(a.ClientID), path+".clientID", "must be a UUID")
	p.cloudEndpoint(path+".endpoint", a.Endpoint)
	p.workloadToken(path+".tokenFile", a.TokenFile)
}

func (p *problems) google(path string, g GoogleIdentity) {
	p.check(googleAccount.MatchString(g.ServiceAccount), path+".serviceAccount",
		"must be the address of a service account, such as relay@shop.iam.gserviceaccount.com")
	p.check(gkeProvider.MatchString(g.Provider) || poolProvider.MatchString(g.Provider), path+".provider",
		"must be identitynamespace:PROJECT.svc.id.goog:ISSUER for GKE, "+
			"or //iam.googleapis.com/projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME")
	p.cloudEndpoint(path+".stsEndpoint", g.STSEndpoint)
	p.cloudEndpoint(path+".iamEndpoint", g.IAMEndpoint)
	p.workloadToken(path+".tokenFile", g.TokenFile)
}

func (p *problems) cloudEndpoint(path, address string) {
	p.check(address == "" || cloudEndpoint.MatchString(address), path, "must be https://HOST or https://HOST:PORT")
}

func (p *problems) workloadToken(path, file string) {
	p.check(file != "", path, "is required: the path of a file with the workload's token")
	p.fileName(path, file)
}
